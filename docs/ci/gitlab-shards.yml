drill:
  image: golang:1.26
  stage: test
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  parallel: {matrix: [{SHARD: ["1/4", "2/4", "3/4", "4/4"]}]} # of: reckon plan ci/drill.yaml --shards 4 -o gitlab
  variables: {XDG_CACHE_HOME: $CI_PROJECT_DIR/.cache} # GitLab keeps nothing from outside the project
  cache: {key: reckon, paths: [.cache/reckon/bin], when: always}
  script:
  - git clone "$RECKON_GIT" /tmp/reckon && make -C /tmp/reckon install
  - reckon run ci/drill.yaml --shard $SHARD --results shards/$CI_JOB_ID || test $? = 1 # broken claims are for the merge to tell
  artifacts: {when: always, paths: [shards]}
merge:
  image: golang:1.26
  stage: deploy
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule", when: always}]
  script:
  - git clone "$RECKON_GIT" /tmp/reckon && make -C /tmp/reckon install
  - reckon merge shards -o junit > junit.xml
  artifacts: {when: always, paths: [results], reports: {junit: junit.xml}}
