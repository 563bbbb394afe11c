name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: .ci/run
      # The runner is not root, so .ci/run has skipped these tests. They use the bundles and the executable that it has built.
      - name: Run the tests that need root
        run: |
          grep -rlE 'needs(Root|Sandbox)\(' test --include='*.test.ts' |
            xargs sudo env "PATH=$PWD/node_modules/.bin:$PATH" FULL_SEARCHES=1 TEST_BUNDLES=1 TEST_EXECUTABLE=1 vitest run

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: brew install etcd
      - run: npm ci
      - run: npm test
      - run: npx vitest run test/process/install.test.ts test/process/slow-start.test.ts
        env:
          FULL_SEARCHES: '1'

  windows:
    runs-on: windows-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm test
