# The README's test command, on each version of Node.js that the README promises.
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
