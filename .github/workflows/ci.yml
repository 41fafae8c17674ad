# It has not run on GitHub yet.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

jobs:
  linux:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    # The tests need root, network namespaces and Debian's packages.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/linearizability/porcupine/go.mod
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  other-systems:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm start -- --once
      - run: npm test
        if: ${{ !cancelled() }}

  new-seeds:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        include:
          - script: simulate
            seeds: 500
          - script: simulate:nodes
            seeds: 200
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Play seeds that no earlier night has played
        env:
          SCRIPT: ${{ matrix.script }}
          SEEDS: ${{ matrix.seeds }}
        run: npm run "$SCRIPT" -- --seeds "$SEEDS" --first-seed "$((GITHUB_RUN_NUMBER * SEEDS + 10000))"
