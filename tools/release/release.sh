#!/bin/bash
# Builds the files of a release and tries them as a user would. See "Releases" in CONTRIBUTING.md.
set -euo pipefail

root=$(git rev-parse --show-toplevel)
bin=$root/.venv/bin
fail() { echo "release: $*" >&2; exit 1; }

git diff --quiet HEAD || fail "commit your changes first"
version=$(sed -n 's/^version: //p' "$root/galaxy.yml")
grep -qF "## [$version] - " "$root/CHANGELOG.md" || fail "add '## [$version] - DATE' to CHANGELOG.md"

top=$(mktemp -d)
trap 'rm -rf "$top"' EXIT
# From a clone, since ansible-galaxy packs untracked files, too.
git -c advice.detachedHead=false clone --quiet --shared "$root" "$top/clone"
cd "$top/clone"
"$bin/hatchling" build --target wheel --directory "$top/dist"
"$bin/ansible-galaxy" collection build --output-path "$top/dist"

# Without the locks: users get the newest dependencies that the wheel allows.
cd "$top"
export ANSIBLE_COLLECTIONS_PATH=$top/collections XDG_CACHE_HOME=$top/cache WKTRIAGE_SETTINGS=off
"$bin/python" -m venv --without-pip venv
"$bin/python" -m pip --python venv/bin/python install --quiet --no-compile "dist/wktriage-$version"-*.whl
venv/bin/ansible-galaxy collection install dist/*.tar.gz
venv/bin/ansible-playbook -i localhost, wukongim.triage.classify -e bundle=mutex -e "out=$top/report"
test -s report/report.html || fail "the installed collection wrote no report"
venv/bin/wktriage check -i replay

(cd dist && shasum -a 256 -- *.whl *.tar.gz > SHA256SUMS)
mkdir -p "$root/dist/$version"
cp dist/* "$root/dist/$version"
echo "Ready in dist/$version. Next: git tag -a v$version -m v$version"
