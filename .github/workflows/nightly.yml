# Checks the predictions against real controllers every night. `.ci/nightly` does the same on any
# machine, and docs/ci.md has a job for other repositories.
name: nightly
on:
  schedule:
  - cron: '17 2 * * *'
  workflow_dispatch: {}
permissions:
  contents: read
concurrency:
  group: nightly
jobs:
  drill:
    runs-on: ubuntu-latest
    # With an empty cache, each Kubernetes version takes about 20 minutes on two cores.
    timeout-minutes: 240
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      id: go
      with:
        # Newer than go.mod, because components need later patches (Argo Rollouts v1.10: 1.26.1).
        go-version: '1.26.x'
        check-latest: true
        # The Go cache would hold 10 GB after compiling Kubernetes, and evict the component cache.
        cache: false
    # Runners promise 14 GB of disk, which compiling two versions of Kubernetes can fill.
    - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
    # Caches built components under a new key each night, because the gate may add a release. Cluster
    # directories contain private keys and are not cached.
    - uses: actions/cache/restore@v5
      id: cache
      with:
        path: |
          ~/.cache/reckon/bin
          ~/.cache/reckon/pins
        key: reckon-${{ runner.os }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-${{ github.run_id }}
        restore-keys: reckon-${{ runner.os }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-
    # Reckon is compiled only on the first night after a commit.
    - uses: actions/cache/restore@v5
      id: reckon
      with: {path: bin/reckon, key: 'binary-${{ runner.arch }}-${{ github.sha }}'}
    - if: steps.reckon.outputs.cache-hit != 'true'
      run: make build
    - uses: actions/cache/save@v5
      if: steps.reckon.outputs.cache-hit != 'true'
      with: {path: bin/reckon, key: 'binary-${{ runner.arch }}-${{ github.sha }}'}
    - uses: actions/cache/restore@v5
      with: {path: results/nightly/history.jsonl, key: 'history-${{ github.run_id }}-${{ github.run_attempt }}', restore-keys: history-}
    - run: bin/reckon doctor || true # informational only
    - run: bin/reckon plan nightly
      env: {GOTOOLCHAIN: auto} # setup-go forbids the newer Go that a component may need
    - name: drill
      env: {GOTOOLCHAIN: auto, RECKON_BUILT: 'true', WEBHOOK_URL: '${{ secrets.WEBHOOK_URL }}'}
      run: .ci/nightly results/nightly
    - uses: actions/cache/save@v5
      if: always()
      with: {path: results/nightly/history.jsonl, key: 'history-${{ github.run_id }}-${{ github.run_attempt }}'}
    - name: clean
      if: always()
      run: bin/reckon clean
    # Saves the cache even if the drill failed: if a verdict exists, its components were built.
    - uses: actions/cache/save@v5
      if: ${{ !cancelled() && steps.cache.outputs.cache-hit != 'true' && hashFiles('results/nightly/runs/*/verdict.json') != '' }}
      with:
        path: |
          ~/.cache/reckon/bin
          ~/.cache/reckon/pins
        key: ${{ steps.cache.outputs.cache-primary-key }}
    # The action follows symlinks, so it would upload the latest run twice without the exclusion.
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: nightly-${{ github.run_id }}-${{ github.run_attempt }}
        path: |
          results/nightly
          !results/nightly/runs/latest
          !results/**/logs/application
        retention-days: 30
  # The checks that take too long for a pull request.
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      with:
        go-version: '1.26.x'
        check-latest: true
    - run: make test-recordings
    - run: make test-race
      if: ${{ !cancelled() }}
