# Runs one script of .ci/ for another workflow.
name: Check
on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # The scripts install Debian's packages. Some tests mount file systems, leave the network or run
      # podman, and others wait for orphaned processes to disappear.
      image: node:26-trixie
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests of upgrades build earlier commits.
          fetch-depth: 0
          ref: ${{ github.event.pull_request.head.sha }}
      - uses: actions/setup-go@v7
        with:
          go-version-file: test/interop/go/go.mod
          cache: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: mamba-org/setup-micromamba@v3
      - run: git config --system --add safe.directory "*"
      - run: ${{ inputs.command }}
