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
      image: node:26-slim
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

  all:
    runs-on: ubuntu-latest
    timeout-minutes: 80
    # The tests use Debian's packages, and some create network namespaces.
    container:
      image: node:26
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build earlier releases.
          fetch-depth: 0
      - run: chown -R root .
      - run: bash .ci/run

  release-tests:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 330
    container:
      image: node:26
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: chown -R root .
      - run: npm test -- --release --install

  # This job fails only for a failure that test/known-failures.md does not list.
  hunt:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 330
    container:
      image: node:26
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: chown -R root .
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run hunt -- 300 --install
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: hunt
          path: build/hunt
          if-no-files-found: ignore
