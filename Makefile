# The main targets are make setup, make triage, make test.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
INCIDENT ?=
# This may exceed the number of cores, because the long tests mostly wait for a replay.
JOBS ?= 4
# Many container images set this variable, which makes every command and task recompile its code.
unexport PYTHONDONTWRITEBYTECODE
# With this variable, Python reads each Ansible module from standard input one byte at a time.
unexport PYTHONUNBUFFERED

# The code that is shipped to hosts.
HOST_CODE = plugins/modules plugins/module_utils src/wkcollect src/wkload src/wkreplay

# The lock files list all transitive dependencies. Bytecode is compiled on all cores.
PIP_INSTALL = $(BIN)/python -m pip install --quiet --disable-pip-version-check --no-deps --no-compile
COMPILE = $(BIN)/uv pip compile pyproject.toml --quiet --universal --python-version 3.11 \
  --generate-hashes --no-emit-index-url --no-emit-find-links --no-header --extra build

.PHONY: help setup triage test test-full quick coverage mutants lint lint-ruff lint-mypy lint-imports lint-hosts lint-yaml lint-ansible lint-molecule lint-docs sanity format docs site samples lock wheel release clean

help: ## Show this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 12

setup: $(VENV)/.dev ## Create .venv with the locked dependencies

triage: $(VENV)/.run ## Triage a recorded incident, no Docker needed: make triage [INCIDENT=kill-node1]
	@$(BIN)/wktriage triage -i replay --fail-on never $(if $(INCIDENT),--incident $(INCIDENT)); \
	  code=$$?; [ $$code -ge 3 -a $$code -le 5 ] || exit $$code

test: $(VENV)/.dev ## Run the linters and the default test suite
	$(BIN)/python -m pytest -q -n $(JOBS) --no-loadscope-reorder --costs 10 $(PYTEST_ARGS)

test-full: ## Run the full suite, with all drivers, installation methods and recordings
	@$(MAKE) --no-print-directory test PYTEST_ARGS="--full $(PYTEST_ARGS)"

quick: $(VENV)/.dev ## Run ruff and the unit tests
	@$(MAKE) --no-print-directory lint-ruff
	$(BIN)/python -m pytest -q -n 2 tests/unit $(PYTEST_ARGS)

coverage: $(VENV)/.dev ## Run the tests and report line coverage of src and plugins (twice as slow)
	rm -rf .cache/coverage
	-$(BIN)/coverage run -m pytest -q -n 3 --no-loadscope-reorder --ignore tests/gates
	$(BIN)/coverage combine --quiet
	$(BIN)/coverage report --skip-covered --precision 1

mutants: $(VENV)/.dev ## Run mutation tests on the hard stops and the statistics
	$(BIN)/python -m tools.stress.mutants

lint: $(VENV)/.dev ## Run the static checks: ruff, mypy, layers, yamllint, ansible-lint, MkDocs
	@$(MAKE) --no-print-directory --keep-going --jobs=$(JOBS) --output-sync=target \
	  lint-ansible lint-molecule lint-mypy lint-ruff lint-imports lint-hosts lint-yaml lint-docs

lint-ruff:
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .

lint-mypy:
	$(BIN)/mypy

lint-imports:
	$(BIN)/lint-imports

lint-hosts: # Code that runs on the hosts must support their older Python versions.
	$(BIN)/vermin --quiet --no-tips --violations --target=3.8- $(HOST_CODE)

lint-yaml:
	$(BIN)/yamllint --strict .

lint-docs:
	$(BIN)/mkdocs build --strict

lint-ansible:
	PATH="$(CURDIR)/$(BIN):$$PATH" $(BIN)/python -m tools.ansible_lint -q --exclude molecule/

lint-molecule: # Checks the playbooks of the tests.
	PATH="$(CURDIR)/$(BIN):$$PATH" $(BIN)/python -m tools.ansible_lint -q molecule/

# The ansible-doc test is skipped, because it would import the filters in a Python that lacks wktriage.
sanity: $(VENV)/.dev ## Run ansible-test sanity on the built collection
	@top=$$(mktemp -d); trap "rm -rf $$top" EXIT; export PATH="$(CURDIR)/$(BIN):$$PATH"; \
	  ansible-galaxy collection build --output-path $$top && \
	  ANSIBLE_COLLECTIONS_PATH=$$top ansible-galaxy collection install --offline $$top/*.tar.gz && \
	  cd $$top/ansible_collections/wukongim/triage && git init -q && git add -A && \
	  ansible-test sanity --skip-test ansible-doc $(SANITY_ARGS)

format: $(VENV)/.dev ## Format the Python files
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .

docs: $(VENV)/.dev ## Regenerate the reference pages and examples
	$(BIN)/python -m tools.docs.gen_docs

site: $(VENV)/.dev ## Serve the searchable documentation at http://127.0.0.1:8000
	$(BIN)/mkdocs serve

samples: $(VENV)/.dev ## Update the README's first example and the screenshots (needs Chromium)
	$(BIN)/python -m tools.docs.doc_samples

lock: $(VENV)/.dev ## Upgrade the lock files to the newest versions that pyproject.toml allows
	$(COMPILE) --upgrade --output-file requirements.lock
	$(COMPILE) --upgrade --extra dev --output-file requirements-dev.lock

wheel: $(VENV)/.run ## Build dist/*.whl, which runs without a checkout: pipx install dist/*.whl
	$(BIN)/hatchling build --target wheel

release: $(VENV)/.dev ## Build and test the wheel and the collection of the last commit, into dist/VERSION
	tools/release/release.sh

clean: ## Remove the files created by setup and tests, but keep runs/
	rm -rf $(VENV) .cache .ansible .mypy_cache .pytest_cache .ruff_cache .hypothesis build dist

$(BIN)/python:
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11))' || \
	  { echo "Python 3.11 or newer is needed: make PYTHON=/path/to/python3.11 $(MAKECMDGOALS)"; exit 1; }
	$(PYTHON) -m venv $(VENV)

$(VENV)/.run: requirements.lock pyproject.toml | $(BIN)/python
	$(PIP_INSTALL) --require-hashes -r requirements.lock
	$(PIP_INSTALL) --no-build-isolation -e .
	$(BIN)/python -m compileall -q -j 0 -x /tests/ $(VENV)/lib src
	@touch $@

$(VENV)/.dev: requirements-dev.lock $(VENV)/.run
	$(PIP_INSTALL) --require-hashes -r requirements-dev.lock
	$(BIN)/python -m compileall -qq -j 0 -x '/(tests|mypy|mypyc|libcst)/' $(VENV)/lib
	@# Fill pytest's bytecode cache once, so that the workers do not all compile the tests.
	-@$(BIN)/python -m pytest --collect-only -qq >/dev/null
	@touch $@
