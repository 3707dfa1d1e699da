# Every night: real controllers against their models. `.ci/nightly` does the same on any
# machine, and docs/every-night.md has a job for other repositories.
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
    # Nothing cached: about 20 minutes a version of Kubernetes on two cores.
    timeout-minutes: 240
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      id: go
      with:
        # Not go.mod's: components ask for later patches (Argo Rollouts v1.10: 1.26.1).
        go-version: '1.26.x'
        check-latest: true
        # It would keep what compiling Kubernetes leaves, 10 GB, and push out what is built.
        cache: false
    # Runners promise 14 GB of disk, which compiling two versions of Kubernetes can fill.
    - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
    # Built components, by what decides them: Go, their pins and the drill's versions.
    # Clusters, with their private keys, lie beside these directories and stay out.
    - uses: actions/cache/restore@v5
      id: cache
      with:
        path: |
          ~/.cache/reckon/bin
          ~/.cache/reckon/pins
        key: reckon-${{ runner.os }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('go.mod', 'harness/infra/toolchain/**', 'drills/nightly.yaml') }}
        restore-keys: reckon-${{ runner.os }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-
    - run: make build
    - run: bin/reckon doctor || true # what lacks is said, and decided by the run
    - run: bin/reckon plan nightly
    - name: drill
      run: .ci/nightly results/nightly
    - name: clean
      if: always()
      run: bin/reckon clean
    # Also of a night that failed: where there is a verdict, everything had been built.
    - uses: actions/cache/save@v5
      if: ${{ !cancelled() && steps.cache.outputs.cache-hit != 'true' && hashFiles('results/nightly/runs/*/verdict.json') != '' }}
      with:
        path: |
          ~/.cache/reckon/bin
          ~/.cache/reckon/pins
        key: ${{ steps.cache.outputs.cache-primary-key }}
    # Links are followed: without the exception the latest run would be in it twice.
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: nightly-${{ github.run_id }}-${{ github.run_attempt }}
        path: |
          results/nightly
          !results/nightly/runs/latest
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
