---
# Notices within a week when a WuKongIM release changes something that the harness depends on.
name: Run the newest WuKongIM release
on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  smoke:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: make setup
      # GitHub's "latest" leaves out pre-releases, and may be a v2, which has no load generator.
      - name: Find the newest release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tag=$(gh release list --repo WuKongIM/WuKongIM --exclude-drafts --json tagName \
            --jq 'map(.tagName | select(test("^v[3-9][.]"))) | first')
          echo "RELEASE=${tag:?no release was found}" >> "$GITHUB_ENV"
      - run: .venv/bin/wktriage check --wukongim-release "$RELEASE"
      - run: .venv/bin/wktriage triage --scenario smoke-default --wukongim-release "$RELEASE"
      # A run can be healthy although a metric or a function was renamed and a check was skipped.
      - name: Require that nothing was unknown
        run: |
          jq --exit-status '[(.missing_metrics | .[]), (.unknown[] | select(.due))] | ., length == 0' \
            runs/*/verdict.json
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: bundle
          path: runs/
          retention-days: 30
