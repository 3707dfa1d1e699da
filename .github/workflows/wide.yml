# Runs one part of the wide tier every night, so that every test target and shipped drill runs once a
# week. `.ci/wide` does the same on any machine, and `.ci/wide --list` prints the schedule.
name: wide
on:
  schedule:
  - cron: '47 2 * * *'
  workflow_dispatch:
    inputs:
      day: {description: 'The day whose steps to run, such as mon (default: today)', required: false}
permissions:
  contents: read
concurrency:
  group: wide
jobs:
  wide:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
    - uses: actions/checkout@v7
      with: {persist-credentials: false}
    - uses: actions/setup-go@v7
      with: {go-version: '1.26.x', check-latest: true, cache: false}
    # Runners promise 14 GB of disk, which compiling the components can fill.
    - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
    - run: sudo .ci/packages
    # Node images and CPU limits need root. The step ends before the job, so that results are uploaded.
    - run: sudo -H env "PATH=$PATH" "GOTOOLCHAIN=$GOTOOLCHAIN" .ci/wide ${DAY:+"$DAY"}
      timeout-minutes: 345
      env:
        DAY: ${{ inputs.day }}
        GOTOOLCHAIN: auto # setup-go forbids the newer Go that a component may need
    - if: always()
      run: |
        sudo chown -R "$(id -u)" results
        cat results/wide/summary.md >>"$GITHUB_STEP_SUMMARY"
    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: wide-${{ github.run_id }}-${{ github.run_attempt }}
        path: |
          results/wide
          !results/wide/*/runs/latest
          !results/**/logs/application
        retention-days: 30
