build:
  image: golang:1.26
  stage: build
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  variables:
    RECKON_COMMIT: COMMIT # the full hash of the commit of Reckon to use
  cache: {key: reckon-binary-$RECKON_COMMIT, paths: [.reckon/bin], when: always}
  script:
  - |
    if [ ! -x .reckon/bin/reckon ]; then
      git clone "$RECKON_GIT" /tmp/reckon
      git -C /tmp/reckon checkout --detach "$RECKON_COMMIT"
      make -C /tmp/reckon install PREFIX="$PWD/.reckon"
    fi
  artifacts: {paths: [.reckon/bin]}
drill:
  image: golang:1.26
  stage: test
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  parallel: {matrix: [{SHARD: ["1/4", "2/4", "3/4", "4/4"]}]}
  variables:
    GOTOOLCHAIN: auto # the image forbids the newer Go that a component may need
    XDG_CACHE_HOME: $CI_PROJECT_DIR/.cache # GitLab caches only paths inside the project
  cache: {key: reckon-components, paths: [.cache/reckon/bin], when: always}
  script:
  - .reckon/bin/reckon test . --all --shard $SHARD --results shards/$CI_JOB_ID || test $? = 1 # the merge job reports failed runs
  artifacts: {when: always, paths: [shards], exclude: ["shards/**/logs/application/**/*"]}
merge:
  image: golang:1.26
  stage: deploy
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule", when: always}]
  script:
  - .reckon/bin/reckon merge shards -o junit > junit.xml
  artifacts: {when: always, paths: [results], exclude: ["results/**/logs/application/**/*"], reports: {junit: junit.xml}}
