# See docs/ci.md. Inputs reach the scripts only through the environment, never as shell text.
name: Reckon
description: Find Rollouts, Deployments and StatefulSets that an update, a rollback or a node drain would harm.
inputs:
  mode:
    description: '"check" predicts harm in seconds. "test" measures it on real controllers in minutes, and needs a Linux runner.'
    default: check
  paths:
    description: Files and directories to read, one per line.
    default: .
  against:
    description: >-
      Fail only on findings that are new since this Git revision. "auto" is the base of a pull request or of a merge
      queue's group, and no revision for other events. A commit given by its full hash is fetched if necessary. An empty value reports all findings.
    default: auto
  fail-on:
    description: The mildest result that fails the step. "warning" for the mode "check" and "caution" for "test" are stricter than the default.
    default: ''
  real-images:
    description: >-
      "true" also runs your own images on kind, in the mode "test". That runs the repository's code, so never set it
      for pull requests that you do not trust.
    default: 'false'
  args:
    description: Further arguments of reckon check or reckon test, one per line, such as --version=v1.9.2. They override .reckon.yaml.
    default: ''
  sarif-file:
    description: Also write SARIF to this file, for github/codeql-action/upload-sarif. Only for the mode "check".
    default: ''
  working-directory:
    description: The directory in which Reckon runs.
    default: .
runs:
  using: composite
  steps:
  - name: Identify this version of Reckon
    id: source
    shell: bash
    run: bash "$GITHUB_ACTION_PATH/.ci/action" identify
  - uses: actions/cache/restore@v5
    id: cache
    with:
      path: ${{ runner.temp }}/reckon-action/bin
      key: reckon-${{ runner.os }}-${{ runner.arch }}-${{ steps.source.outputs.digest }}
  # A test compiles the components that have no usable download.
  - uses: actions/setup-go@v7
    id: go
    if: steps.cache.outputs.cache-hit != 'true' || inputs.mode == 'test'
    with: {go-version: 1.26.x, cache: false}
  - name: Build Reckon
    if: steps.cache.outputs.cache-hit != 'true'
    shell: bash
    run: bash "$GITHUB_ACTION_PATH/.ci/action" build
  # Saved before Reckon runs, because a failed job would not save it afterwards.
  - uses: actions/cache/save@v5
    if: steps.cache.outputs.cache-hit != 'true'
    with:
      path: ${{ runner.temp }}/reckon-action/bin
      key: ${{ steps.cache.outputs.cache-primary-key }}
  - uses: actions/cache/restore@v5
    id: components
    if: inputs.mode == 'test'
    with:
      path: ${{ steps.source.outputs.components }}
      key: reckon-action-components-${{ runner.os }}-${{ runner.arch }}-
      restore-keys: reckon-action-components-${{ runner.os }}-${{ runner.arch }}-
  - name: Run Reckon
    id: reckon
    shell: bash
    working-directory: ${{ inputs.working-directory }}
    env:
      INPUT_MODE: ${{ inputs.mode }}
      INPUT_PATHS: ${{ inputs.paths }}
      INPUT_AGAINST: ${{ inputs.against }}
      INPUT_FAIL_ON: ${{ inputs.fail-on }}
      INPUT_REAL_IMAGES: ${{ inputs.real-images }}
      INPUT_ARGS: ${{ inputs.args }}
      INPUT_SARIF_FILE: ${{ inputs.sarif-file }}
      PULL_REQUEST_BASE: ${{ github.event.pull_request.base.sha }}
      PULL_REQUEST_HEAD: ${{ github.event.pull_request.head.sha }}
      MERGE_GROUP_BASE: ${{ github.event.merge_group.base_sha }}
      PUSH_BEFORE: ${{ github.event_name == 'push' && github.event.before || '' }}
      ACTION_REPOSITORY: ${{ github.action_repository }}
      ACTION_REF: ${{ github.action_ref }}
      GOTOOLCHAIN: auto # setup-go forbids the newer Go that a component may need
    run: bash "$GITHUB_ACTION_PATH/.ci/action" run
  - uses: actions/cache/save@v5
    if: always() && steps.reckon.outputs.new-components != ''
    with:
      path: ${{ steps.source.outputs.components }}
      key: ${{ steps.components.outputs.cache-primary-key }}${{ steps.reckon.outputs.new-components }}
  - name: Restore the job's Go settings
    if: always() && steps.go.outcome != 'skipped'
    shell: bash
    run: bash "$GITHUB_ACTION_PATH/.ci/action" restore
