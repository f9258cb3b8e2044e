# Runs all checks and builds every form. For a tag, it attaches them to a draft release, and publishes them where the owner has set addresses.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  checks:
    uses: ./.github/workflows/full.yml

  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: scripts/release/node-version
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Check that the tag is the package's version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm ci
      - run: mkdir out && npm pack --pack-destination out
      - run: node scripts/release/wheel.mjs out
      - uses: azure/setup-helm@v5
      - run: node scripts/release/chart.mjs out
      - run: cp examples/compose.yaml out
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: out
          if-no-files-found: error

  platforms:
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, target: linux-x64 }
          - { os: ubuntu-24.04-arm, target: linux-arm64 }
          - { os: macos-latest, target: darwin-arm64 }
          - { os: windows-latest, target: win32-x64 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: scripts/release/node-version
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: npm ci
      - name: Build and try the executable
        run: |
          node scripts/release/executable.mjs ../executable
          mkdir out
          tar -czf out/holdfast-${{ matrix.target }}.tar.gz -C ../executable "$(ls ../executable)"
          cd ../executable
          ./holdfast exec --topic orders:3:3 -- holdfast produce orders hello
      - run: node scripts/release/jars.mjs out
      - name: Keep only the runtime jar
        run: rm out/holdfast-junit-* out/holdfast-quarkus-*
      - name: Build and try the image
        if: runner.os == 'Linux'
        run: |
          SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) node scripts/release/image.mjs out
          docker load --input out/holdfast-image-*.tar
          export COMPOSE_FILE=examples/compose.yaml
          trap 'docker compose logs --tail 50; docker compose down --volumes' EXIT
          docker compose up --wait
          ../executable/holdfast produce orders hello --bootstrap-server 127.0.0.1:9092
          docker compose exec -T kafka-2 holdfast consume orders --from-beginning | grep hello
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.target }}
          path: out
          if-no-files-found: error

  # The extension depends on the runtime jars that its build finds.
  jars:
    needs: platforms
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: scripts/release/node-version
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
          path: out
      - run: node scripts/release/jars.mjs out
      - uses: actions/upload-artifact@v7
        with:
          name: jars
          path: |
            out/holdfast-junit-*
            out/holdfast-quarkus-*
          if-no-files-found: error

  draft:
    if: github.ref_type == 'tag'
    needs: [checks, packages, platforms, jars]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - run: sha256sum -- * > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md. All checks have passed on this commit, see $LOGS" ./*
        env:
          LOGS: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
          GH_TOKEN: ${{ github.token }}

  site:
    if: github.ref_type == 'tag'
    needs: checks
    permissions:
      contents: write
    uses: ./.github/workflows/site.yml

  # `.ci/full release` rehearses this job. If it fails, "Re-run failed jobs" continues it.
  publish:
    needs: draft
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
      # npm and PyPI trust this workflow, so they need no stored token.
      id-token: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: scripts/release/node-version
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: azure/setup-helm@v5
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
          path: out
      - run: python3 -m pip install --constraint test/release/requirements.txt twine
      - name: Publish
        run: |
          if [ -n "$SIGNING_KEY" ]; then gpg --batch --import <<< "$SIGNING_KEY"; fi
          export REGISTRY_AUTH_FILE=$RUNNER_TEMP/auth.json
          if [ -n "$OCI_AUTH" ]; then echo "$OCI_AUTH" > "$REGISTRY_AUTH_FILE"; fi
          node scripts/release/publish.mjs out
        env:
          HOLDFAST_PUBLISH_NPM: ${{ vars.HOLDFAST_PUBLISH_NPM }}
          HOLDFAST_PUBLISH_PYPI: ${{ vars.HOLDFAST_PUBLISH_PYPI }}
          HOLDFAST_PUBLISH_MAVEN: ${{ vars.HOLDFAST_PUBLISH_MAVEN }}
          HOLDFAST_PUBLISH_IMAGE: ${{ vars.HOLDFAST_PUBLISH_IMAGE }}
          HOLDFAST_PUBLISH_CHART: ${{ vars.HOLDFAST_PUBLISH_CHART }}
          HOLDFAST_PUBLISH_GO: ${{ vars.HOLDFAST_PUBLISH_GO }}
          MAVEN_ALLOWANCE_MB: ${{ vars.MAVEN_ALLOWANCE_MB }}
          MAVEN_TOKEN: ${{ secrets.MAVEN_TOKEN }}
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          OCI_AUTH: ${{ secrets.OCI_AUTH }}
