name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: tests, parts: lint tests programs clients operations }
          - { name: simulator, parts: simulator determinism random stories regressions scenarios processes searches counts fuzz pages }
    steps:
      - uses: actions/checkout@v4
      - name: Install micromamba, for the programs from conda-forge
        uses: mamba-org/setup-micromamba@v2
      - name: Cache the compiled dependencies
        uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.name }}
          cache-on-failure: true
      - run: .ci/run ${{ matrix.parts }}
      - name: Keep the inputs and runs that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failures-${{ matrix.name }}
          path: |
            fuzz/artifacts
            target/sim

  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: [interfaces, random, placement, dense, scenarios, long, actors, processes, remedies, releases, fuzz, mutants]
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade test builds the last release from the history.
          fetch-depth: 0
      - name: Install micromamba, for the programs from conda-forge
        uses: mamba-org/setup-micromamba@v2
      - name: Allow user namespaces, which Ubuntu restricts
        if: matrix.part == 'remedies'
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/nightly ${{ matrix.part }}
      - name: Keep the inputs and runs that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failures-${{ matrix.part }}
          path: |
            fuzz/artifacts
            target/sim
            target/upgrade/runs/**/*.log
