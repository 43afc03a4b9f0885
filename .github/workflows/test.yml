name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
    - cron: "17 4 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event.schedule || github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        # The long tests run every night, the mutants every Sunday, and both on request. Pushes and pull requests have all others.
        command: >-
          ${{ fromJSON(github.event.schedule == '17 4 * * 0' && '["test:mutants"]'
          || github.event_name == 'schedule' && '["test:long"]'
          || github.event_name == 'workflow_dispatch' && '["test:long", "test:mutants"]'
          || '["check", "test", "test:full --shard=1/2", "test:full --shard=2/2"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: node:26-bookworm
      # The tests create network and mount namespaces, and need an init process to reap orphans.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Give the checkout to root, since git refuses the repositories of other users
        run: chown -R root:root . "$HOME"
      - uses: actions/setup-go@v7
        if: startsWith(matrix.command, 'test:')
        with:
          go-version-file: tests/kubo/go.mod
          cache-dependency-path: |
            tests/kubo/go.sum
            tests/interop/gopeer/go.sum
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bash .ci/run ${{ matrix.command }}
