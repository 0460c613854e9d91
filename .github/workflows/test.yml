# The README's test command on each version of Node.js that the README promises, and once every test that needs no root.
# The journeys on hosts need root and about an hour: .ci/run has those.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        node: ['20.19', '22', '24', '26']
    steps:
      - uses: actions/checkout@v5
        with:
          # The build names its commit, and tests read the commits of releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
      - run: script/test

  no-root:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: '24'
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends fish haproxy mandoc openssh-server prometheus shellcheck zsh
      - run: script/test no-root

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: '24'
      # With the development dependencies, because the bundle has code of some.
      - run: npm audit --package-lock-only --audit-level=moderate
