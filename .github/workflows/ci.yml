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
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      # Otherwise the tests that need Java and Apache Kafka would fail instead of being skipped.
      CI: ""
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npm run check
      - run: npm test -- embedded platform
      - run: npm test -- test/embedded/snapshot
