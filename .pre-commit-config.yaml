---
# The fast checks of `make lint`, with the locked tools that `make setup` installs.
repos:
  - repo: local
    hooks:
      - id: ruff-check
        name: ruff-check
        entry: .venv/bin/ruff check --fix --force-exclude
        language: system
        types: [python]
      - id: ruff-format
        name: ruff-format
        entry: .venv/bin/ruff format --force-exclude
        language: system
        types: [python]
      - id: yamllint
        name: yamllint
        entry: .venv/bin/yamllint --strict
        language: system
        types: [yaml]
