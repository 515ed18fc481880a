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
    steps:
      - uses: actions/checkout@v4
      - name: Install nightly Rust, for libFuzzer
        run: rustup toolchain install nightly --profile minimal
      - run: .ci/run
      - name: Keep the inputs and runs that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failures
          path: |
            fuzz/artifacts
            target/sim

  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade test builds the last release from the history.
          fetch-depth: 0
      - name: Install nightly Rust, for libFuzzer
        run: rustup toolchain install nightly --profile minimal
      - run: .ci/nightly
      - name: Keep the inputs and runs that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failures
          path: |
            fuzz/artifacts
            target/sim
            target/upgrade/runs/**/*.log
