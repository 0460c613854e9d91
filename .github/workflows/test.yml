# The README's test command on each version of Node.js that the README promises, every test that needs no root, and two journeys on hosts.
# All journeys take about an hour: .ci/run has those.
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

  # The hosts are containers over the runner's own files (docs/dev/host-tier.md), so they have the runner's packages.
  root:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        journey: [power-cut, there-and-back]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: '24'
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends e2fsprogs haproxy iproute2 iptables keepalived openssh-server rsync systemd-container tcsh
      # The guard uses the legacy tables, and a container cannot load their modules.
      - run: sudo modprobe -a ip_tables ip6_tables
      - run: script/build
      # sudo has a PATH of its own, without the Node.js of setup-node. This step fails with the reason if hosts cannot boot here.
      - run: sudo env "PATH=$PATH" script/hosts able
      # `script/test journey` would first install Docker for the hosts, which these two do not use. In the tier `all` a skipped test fails.
      - run: sudo env "PATH=$PATH" EVHA_HOSTS=1 EVHA_TEST_TIER=all node script/run-tests.mjs test/journeys/${{ matrix.journey }}.test.ts
      - if: failure()
        run: '[ ! -d test-logs ] || sudo chown -R "$USER" test-logs'
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-of-${{ matrix.journey }}
          path: test-logs
          if-no-files-found: ignore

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
