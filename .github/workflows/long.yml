name: Long tests

on:
  schedule:
    - cron: '29 1 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The tests are divided, because a job may take only six hours.
  long:
    strategy:
      fail-fast: false
      matrix:
        part: [1/8, 2/8, 3/8, 4/8, 5/8, 6/8, 7/8, 8/8]
    uses: ./.github/workflows/run.yml
    with:
      command: bin/cairn-test -Plongtests -Pquick -Dcairn.test.seconds=21000 --part=${{ matrix.part }}
