drill:
  image: golang:1.26
  rules: [{if: $CI_PIPELINE_SOURCE == "schedule"}]
  variables: {XDG_CACHE_HOME: $CI_PROJECT_DIR/.cache} # GitLab caches only paths inside the project
  cache: {key: reckon, paths: [.cache/reckon/bin], when: always}
  script:
  - git clone "$RECKON_GIT" /tmp/reckon && make -C /tmp/reckon install
  - reckon run ci/drill.yaml --fail-on unsafe --junit junit.xml
  artifacts:
    when: always
    paths: [results/campaigns, results/runs]
    reports: {junit: junit.xml}
