name: rollouts
on: {pull_request: {}}
permissions:
  contents: read
  security-events: write
  actions: read # upload-sarif needs this in a private repository
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
    - uses: actions/checkout@v7
      with: {fetch-depth: 0}
    - uses: actions/setup-go@v7
      with: {go-version: 1.26.x, check-latest: true}
    - run: git clone "${{ vars.RECKON_GIT }}" /tmp/reckon && make -C /tmp/reckon install PREFIX="$HOME/.local"
    - run: ~/.local/bin/reckon check . --against "origin/$GITHUB_BASE_REF" -o github -o sarif=reckon.sarif
    - uses: github/codeql-action/upload-sarif@v4
      if: always()
      continue-on-error: true # the upload fails if code scanning is off; the step above decides the result
      with: {sarif_file: reckon.sarif}
