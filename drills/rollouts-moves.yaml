# The moves of the scenario rollout that the catalogue drills do not cover.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-moves
  summary: pod restarts, analyses, spec edits and controller outages
spec:
  cluster: {provider: embedded}
  releases: {argo-rollouts: [v1.8.2, v1.10.1]}
  scenarios:
  - name: rollout
    label: restarted and edited
    params: {replicas: 8, steps: [10, pause forever], script: [restart pods, update, unpin stable, {set: {minPodsPerReplicaSet: 3}}, apply again, load 150]}
  - name: rollout
    label: analysed
    params: {replicas: 4, steps: [50, analysis, 100], script: [update, analysis fails, retry, kill controller, lose 1 stable, analysis passes, restart controller]}
  - name: rollout
    label: blue-green
    params:
      rollout: "../manifests/examples/reported.yaml#analysed"
      script: [restart pods, update, analysis fails, retry, analysis passes, update, unpin stable]
