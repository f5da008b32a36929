name: Fresh seeds

# Ordinary builds use fixed seeds. This job searches for new faults, and its log says how to repeat a run.
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  seeds:
    uses: ./.github/workflows/run.yml
    with:
      command: bin/cairn-test --seeds
