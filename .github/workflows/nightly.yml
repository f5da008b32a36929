name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # CI runs only a part of the seeds, rounds and peers.
  full:
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run --full

  # Ordinary builds use fixed seeds. This job searches for new faults, and its log says how to repeat a run.
  seeds:
    uses: ./.github/workflows/run.yml
    with:
      command: bin/cairn-test --seeds
