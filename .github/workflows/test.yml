# test/README.md describes these jobs. The file passes actionlint, but it has not run on GitHub yet.
name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # This image has little more than Node.js, so a test fails here if it uses a program without naming it.
  node-alone:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    container:
      image: node:24-slim
      options: --init
    steps:
      - uses: actions/checkout@v4
      - run: chown -R node . && runuser -u node -- npm test

  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - name: What users install
        run: npm audit --omit=dev --audit-level=moderate
      - name: What contributors install
        run: npm audit --audit-level=critical

  list-parts:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    container: node:24-slim
    outputs:
      all: ${{ steps.list.outputs.all }}
      deep: ${{ steps.list.outputs.deep }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: node scripts/test-files.ts >> "$GITHUB_OUTPUT"

  part:
    needs: list-parts
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list-parts.outputs.all) }}
    # The tests use Debian's packages, and some create network namespaces.
    container:
      image: node:24
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build earlier releases.
          fetch-depth: 0
      - run: chown -R root .
      - uses: actions/cache@v4
        with:
          path: build/firmware-cache
          key: firmware-${{ matrix.part }}-${{ github.sha }}
          restore-keys: firmware-${{ matrix.part }}-
      - run: npm test -- --all ${{ matrix.part }}

  deep:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    needs: list-parts
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list-parts.outputs.deep) }}
    container:
      image: node:24
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: chown -R root .
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run test:deep -- ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: deep-${{ matrix.part }}
          path: build/test-*.log
