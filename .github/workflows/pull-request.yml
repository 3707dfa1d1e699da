# Lint and the quick test tier for every pull request (docs/contributing.md).
name: pull request
on:
  pull_request: {}
  push:
    branches: [main] # fills the caches that pull requests restore
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@v7
      with:
        # The number of commits selects which eighth of the recordings is judged.
        fetch-depth: 0
        filter: blob:none
    - uses: actions/setup-go@v7
      id: go
      with:
        go-version: '1.26.x'
        check-latest: true
    # Built components only: the directory beside them holds the private keys of clusters.
    - uses: actions/cache@v5
      with:
        path: |
          ~/.cache/reckon/bin
          ~/.cache/reckon/pins
        key: components-${{ runner.os }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('go.mod', 'harness/infra/toolchain/**') }}
        restore-keys: components-${{ runner.os }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-
    - run: make lint lint-macos
    - run: make test
      if: ${{ !cancelled() }}
