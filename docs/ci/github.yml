name: nightly test
on: {schedule: [{cron: '17 3 * * *'}], workflow_dispatch: {}}
permissions: {contents: read}
concurrency: reckon-nightly # each run continues the history of the previous one
env:
  RECKON_COMMIT: COMMIT # the full hash of the commit of Reckon to use
jobs:
  drill:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7 # also compiles components that have no usable download
      with: {go-version: 1.26.x, check-latest: true, cache: false}
    - uses: actions/cache/restore@v5
      id: reckon
      with: {path: ~/.local/bin/reckon, key: 'reckon-binary-${{ runner.arch }}-${{ env.RECKON_COMMIT }}'}
    - name: Build Reckon
      if: steps.reckon.outputs.cache-hit != 'true'
      env: {RECKON_GIT: '${{ vars.RECKON_GIT }}'}
      run: |
        git clone "$RECKON_GIT" "$RUNNER_TEMP/reckon"
        git -C "$RUNNER_TEMP/reckon" checkout --detach "$RECKON_COMMIT"
        make -C "$RUNNER_TEMP/reckon" install PREFIX="$HOME/.local"
    - uses: actions/cache/save@v5
      if: steps.reckon.outputs.cache-hit != 'true'
      with: {path: ~/.local/bin/reckon, key: 'reckon-binary-${{ runner.arch }}-${{ env.RECKON_COMMIT }}'}
    - uses: actions/cache/restore@v5
      with: {path: ~/.cache/reckon/bin, key: 'reckon-components-${{ github.run_id }}', restore-keys: reckon-components-}
    - uses: actions/cache/restore@v5
      with: {path: reckon-history, key: 'reckon-history-${{ github.run_id }}-${{ github.run_attempt }}', restore-keys: reckon-history-}

    - name: Test the workloads
      env: {GOTOOLCHAIN: auto} # setup-go forbids the newer Go that a component may need
      run: ~/.local/bin/reckon test . --all -o markdown >> "$GITHUB_STEP_SUMMARY"
    - name: Test the upgrade to the latest release # in its own directory, so that it does not replace the first scorecard
      if: ${{ !cancelled() }}
      env: {GOTOOLCHAIN: auto}
      run: ~/.local/bin/reckon test . --to latest --results results/upgrade -o markdown >> "$GITHUB_STEP_SUMMARY"
    - name: Compare with earlier nights
      if: ${{ !cancelled() }}
      run: |
        ~/.local/bin/reckon history results --summary reckon-history/summary.jsonl -o html=results/history.html -o markdown=results/changes.md -o json=results/changes.json
        cat results/changes.md >> "$GITHUB_STEP_SUMMARY"
    - name: Notify if something changed
      if: ${{ !cancelled() && hashFiles('results/changes.json') != '' }}
      env: {WEBHOOK_URL: '${{ secrets.WEBHOOK_URL }}'}
      run: |
        message=$(jq --arg run "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID" 'select(.changed) | {text: "\(.text)\n\($run)"}' results/changes.json)
        if [ -n "$message" ] && [ -n "$WEBHOOK_URL" ]; then curl -fsS --retry 3 --max-time 60 --json "$message" "$WEBHOOK_URL"; fi

    # These steps also run after a failure, so that a red night stays in the history.
    - uses: actions/cache/save@v5
      if: always()
      with: {path: reckon-history, key: 'reckon-history-${{ github.run_id }}-${{ github.run_attempt }}'}
    - uses: actions/cache/save@v5
      if: always()
      with: {path: ~/.cache/reckon/bin, key: 'reckon-components-${{ github.run_id }}'}
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: drill-${{ github.run_attempt }}
        path: |
          reckon-history
          results
          !results/**/runs/latest
          !results/**/logs/application
