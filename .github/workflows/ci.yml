# The gate, and what it cannot test on Linux: the systems of most laptops.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  gate:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [broker, clients, ship]
    uses: ./.github/workflows/check.yml
    with:
      command: .ci/run ${{ matrix.stage }}

  test:
    name: ${{ matrix.os }}, Node ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, node: "20.19" }
          - { os: macos-latest, node: "26" }
          # Before 24.16, Node sometimes crashes on Windows (exit code 3221226505) when it connects.
          - { os: windows-latest, node: "20.19" }
          - { os: windows-latest, node: "22" }
          - { os: windows-latest, node: "24" }
          - { os: windows-latest, node: "26" }
          - { os: ubuntu-latest, node: "22" }
          - { os: ubuntu-latest, node: "24" }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      # Otherwise the tests that need Java and Apache Kafka would fail instead of being skipped.
      CI: ""
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci
      - run: npm run check
      - run: npm test -- embedded platform
      - run: npm test -- test/embedded/snapshot
