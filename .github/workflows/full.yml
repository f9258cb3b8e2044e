# Every night: the gate, and the tests that it only samples.
name: Full
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    name: .ci/${{ matrix.script }}
    strategy:
      fail-fast: false
      matrix:
        script: [run, full]
    runs-on: ubuntu-latest
    timeout-minutes: 350
    container:
      # The scripts install Debian's packages. Some tests mount file systems or leave the network, and
      # others wait for orphaned processes to disappear.
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/interop/go/go.mod
          cache: false
      - run: git config --system --add safe.directory "*"
      - run: .ci/${{ matrix.script }}
