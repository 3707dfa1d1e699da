# See docs/check.md. Inputs reach the scripts only through the environment, never as shell text.
name: Reckon check
description: Find Rollouts, Deployments and StatefulSets that an update, a rollback or a node drain would harm.
inputs:
  paths:
    description: Files and directories to check, one per line.
    default: .
  against:
    description: >-
      Fail only on findings that are new since this Git revision. "auto" is the base of a pull request, and no
      revision for other events. A commit given by its full hash is fetched if necessary. An empty value reports all findings.
    default: auto
  args:
    description: Further arguments of reckon check, one per line, such as --version=v1.9.2.
    default: ''
  sarif-file:
    description: Also write SARIF to this file, for github/codeql-action/upload-sarif.
    default: ''
  working-directory:
    description: The directory in which the check runs.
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
  - uses: actions/setup-go@v7
    id: go
    if: steps.cache.outputs.cache-hit != 'true'
    with: {go-version: 1.26.x, cache: false}
  - name: Build Reckon
    if: steps.cache.outputs.cache-hit != 'true'
    shell: bash
    run: bash "$GITHUB_ACTION_PATH/.ci/action" build
  - name: Restore the job's Go settings
    if: always() && steps.go.outcome != 'skipped'
    shell: bash
    run: bash "$GITHUB_ACTION_PATH/.ci/action" restore
  # Saved before the check, because a failed job would not save it afterwards.
  - uses: actions/cache/save@v5
    if: steps.cache.outputs.cache-hit != 'true'
    with:
      path: ${{ runner.temp }}/reckon-action/bin
      key: ${{ steps.cache.outputs.cache-primary-key }}
  - name: reckon check
    shell: bash
    working-directory: ${{ inputs.working-directory }}
    env:
      CHECK_PATHS: ${{ inputs.paths }}
      CHECK_AGAINST: ${{ inputs.against }}
      CHECK_ARGS: ${{ inputs.args }}
      CHECK_SARIF_FILE: ${{ inputs.sarif-file }}
      PULL_REQUEST_BASE: ${{ github.event.pull_request.base.sha }}
      PULL_REQUEST_HEAD: ${{ github.event.pull_request.head.sha }}
      ACTION_REPOSITORY: ${{ github.action_repository }}
      ACTION_REF: ${{ github.action_ref }}
    run: bash "$GITHUB_ACTION_PATH/.ci/action" check
