rollouts:
  image: golang:1.26
  rules: [{if: $CI_PIPELINE_SOURCE == "merge_request_event"}]
  variables:
    GIT_DEPTH: 0
    RECKON_COMMIT: COMMIT # the full hash of the commit of Reckon to use
  cache: {key: reckon-binary-$RECKON_COMMIT, paths: [.reckon/bin], when: always}
  script:
  - |
    if [ ! -x .reckon/bin/reckon ]; then
      git clone "$RECKON_GIT" /tmp/reckon
      git -C /tmp/reckon checkout --detach "$RECKON_COMMIT"
      make -C /tmp/reckon install PREFIX="$PWD/.reckon"
    fi
  # Merged results pipelines and merge trains build on the target's tip. Other pipelines leave that variable empty.
  - .reckon/bin/reckon check . --against "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}" -o junit=junit.xml
  artifacts:
    when: always
    reports: {junit: junit.xml}
