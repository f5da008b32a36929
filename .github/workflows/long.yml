name: Long tests

on:
  schedule:
    - cron: '29 1 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The classes are divided by their initials, because a job may take only six hours.
  long:
    strategy:
      fail-fast: false
      matrix:
        initials: [A-B, C, D-F, G-L, M-P, Q-R, S, T-Z]
    uses: ./.github/workflows/run.yml
    with:
      command: >-
        bin/cairn-test -Plongtests -Dcairn.test.seconds=21000
        $(git ls-files '*/src/test/*' | sed -nE 's,.*/([${{ matrix.initials }}][[:alnum:]]*(Test|IT))[.]java$,\1,p' | sort -u)
