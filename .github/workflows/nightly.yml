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
    strategy:
      fail-fast: false
      matrix:
        part: [1/4, 2/4, 3/4, 4/4]
    uses: ./.github/workflows/run.yml
    with:
      command: .ci/run --full --part=${{ matrix.part }}

  # Ordinary builds use fixed seeds. This job searches for new faults, and its log says how to repeat a run.
  seeds:
    uses: ./.github/workflows/run.yml
    with:
      command: bin/cairn-test --seeds

  upgrade:
    uses: ./.github/workflows/run.yml
    with:
      fetch-depth: 0
      command: apt-get install -y --no-install-recommends openjdk-17-jdk-headless maven && .ci/upgrade

  stress:
    uses: ./.github/workflows/run.yml
    with:
      command: bin/cairn-test --stress -m quick

  newer-java:
    strategy:
      fail-fast: false
      matrix:
        java: ['21', '25']
    uses: ./.github/workflows/run.yml
    with:
      java: ${{ matrix.java }}
      command: bin/cairn-test --ci
