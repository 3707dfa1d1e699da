name: rollout drill
on: {schedule: [{cron: '17 3 * * *'}], workflow_dispatch: {}}
permissions: {contents: read}
jobs:
  drill:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v7
    - uses: actions/setup-go@v7
      with: {go-version: 1.26.x, check-latest: true, cache: false}
    - uses: actions/cache/restore@v5
      with: {path: ~/.cache/reckon/bin, key: 'reckon-${{ github.run_id }}', restore-keys: reckon-}
    - run: git clone "${{ vars.RECKON_GIT }}" /tmp/reckon && make -C /tmp/reckon install PREFIX="$HOME/.local"
    - run: ~/.local/bin/reckon run ci/drill.yaml --fail-on unsafe -o markdown >> "$GITHUB_STEP_SUMMARY"
    - uses: actions/cache/save@v5
      if: always()
      with: {path: ~/.cache/reckon/bin, key: 'reckon-${{ github.run_id }}'}
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: drill
        path: |
          results/campaigns
          results/runs
          !results/runs/latest
