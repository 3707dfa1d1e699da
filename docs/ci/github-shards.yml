name: nightly test on many machines
on: {schedule: [{cron: '17 3 * * *'}], workflow_dispatch: {}}
permissions: {contents: read}
env: {RECKON_COMMIT: COMMIT} # the full hash of the commit of Reckon to use
jobs:
  build:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/setup-go@v7
      with: {go-version: 1.26.x, check-latest: true, cache: false}
    - uses: actions/cache@v5
      id: reckon
      with: {path: ~/.local/bin/reckon, key: 'reckon-binary-${{ runner.arch }}-${{ env.RECKON_COMMIT }}'}
    - if: steps.reckon.outputs.cache-hit != 'true'
      env: {RECKON_GIT: '${{ vars.RECKON_GIT }}'}
      run: |
        git clone "$RECKON_GIT" "$RUNNER_TEMP/reckon"
        git -C "$RUNNER_TEMP/reckon" checkout --detach "$RECKON_COMMIT"
        make -C "$RUNNER_TEMP/reckon" install PREFIX="$HOME/.local"
  drill:
    needs: build
    strategy: {fail-fast: false, matrix: {shard: ["1/4", "2/4", "3/4", "4/4"]}}
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      with: {go-version: 1.26.x, check-latest: true, cache: false}
    - uses: actions/cache/restore@v5
      with: {path: ~/.local/bin/reckon, key: 'reckon-binary-${{ runner.arch }}-${{ env.RECKON_COMMIT }}', fail-on-cache-miss: true}
    - uses: actions/cache@v5
      with: {path: ~/.cache/reckon/bin, key: 'reckon-components-${{ github.run_id }}-${{ strategy.job-index }}', restore-keys: reckon-components-}
    - run: ~/.local/bin/reckon test . --all --shard "${{ matrix.shard }}" || test $? = 1 # the merge job reports failed runs
      env: {GOTOOLCHAIN: auto} # setup-go forbids the newer Go that a component may need
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: shard-${{ strategy.job-index }}
        path: |
          results
          !results/**/logs/application
  merge:
    needs: drill
    if: always()
    runs-on: ubuntu-latest
    steps:
    - uses: actions/download-artifact@v7
      with: {path: shards}
    - uses: actions/cache/restore@v5
      with: {path: ~/.local/bin/reckon, key: 'reckon-binary-${{ runner.arch }}-${{ env.RECKON_COMMIT }}', fail-on-cache-miss: true}
    - run: ~/.local/bin/reckon merge shards -o markdown >> "$GITHUB_STEP_SUMMARY"
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: scorecard
        path: |
          results
          !results/**/logs/application
