drill:
  image: golang:1.26
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  resource_group: reckon-nightly # each job continues the history of the previous one
  variables:
    RECKON_COMMIT: COMMIT # the full hash of the commit of Reckon to use
    GOTOOLCHAIN: auto # the image forbids the newer Go that a component may need
    XDG_CACHE_HOME: $CI_PROJECT_DIR/.cache # GitLab caches only paths inside the project
  cache: # "always" also saves after a failure, so that a red night stays in the history
  - {key: reckon-binary-$RECKON_COMMIT, paths: [.reckon/bin], when: always}
  - {key: reckon-components, paths: [.cache/reckon/bin], when: always}
  - {key: reckon-history, paths: [reckon-history], when: always}
  script:
  - |
    if [ ! -x .reckon/bin/reckon ]; then
      checkout=$(mktemp -d)
      git clone "$RECKON_GIT" "$checkout"
      git -C "$checkout" checkout --detach "$RECKON_COMMIT"
      make -C "$checkout" install PREFIX="$PWD/.reckon"
    fi
  - .reckon/bin/reckon test . --all -o junit=junit.xml || code=$?
  # The upgrade has its own directory, so that it does not replace the first scorecard.
  - .reckon/bin/reckon test . --to latest --results results/upgrade -o junit=upgrade.xml || code=$?
  - .reckon/bin/reckon history results --summary reckon-history/summary.jsonl -o html=results/history.html -o json=results/changes.json
  - |
    if [ -n "$WEBHOOK_URL" ]; then
      command -v jq || (apt-get update -qq && apt-get install -qq jq)
      message=$(jq --arg job "$CI_JOB_URL" 'select(.changed) | {text: "\(.text)\n\($job)"}' results/changes.json)
      if [ -n "$message" ]; then curl -fsS --retry 3 --max-time 60 --json "$message" "$WEBHOOK_URL"; fi
    fi
  - exit "${code:-0}"
  artifacts:
    when: always
    paths: [reckon-history, results]
    exclude: ["results/**/logs/application/**/*"]
    reports: {junit: [junit.xml, upgrade.xml]}
