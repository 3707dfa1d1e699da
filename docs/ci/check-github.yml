name: reckon
on:
  pull_request: {}
  merge_group: {}
  push: {branches: [main]} # fills the cache that pull requests restore
permissions: {contents: read}
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v7
    - uses: OWNER/reckon@COMMIT # the repository that you clone Reckon from, and the commit to pin
      with: # a push fails only on the findings that it adds
        against: ${{ github.event_name == 'push' && github.event.before || 'auto' }}
