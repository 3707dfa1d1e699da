# Reproductions of upstream issues. Numbers in labels are issues of argoproj/argo-rollouts.
# The drill exits with 1, because issue 4832 makes the controller panic.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-reports
  summary: reproductions of upstream Argo Rollouts issues
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollout
    label: "3724 a preview loses its pod"
    params:
      rollout: "../manifests/examples/reported.yaml#analysed"
      script: [update, lose 1 canary, regain canary, analysis fails]
    matrix: {argo-rollouts: [v1.7.2, v1.8.3, v1.9.2]}
  # A Service that has just become ping or pong has no hash in its selector.
  - name: rollout
    label: "5006 ping-pong"
    params:
      rollout: "../manifests/examples/reported.yaml#ping-pong"
      script: [unpin stable, update, promote, update]
    matrix: {argo-rollouts: [v1.7.2, v1.10.1]}
  - name: rollout
    label: "4607 a diluted average"
    params: {replicas: 12, steps: [76, pause forever], script: [update, load 176]}
    matrix: {argo-rollouts: [v1.9.2]}
  - name: rollout
    label: "3910 pauses"
    params:
      replicas: 5
      routing: none
      steps: [{setWeight: 20}, {pause: {}}, {setWeight: 40}, {pause: {duration: 10}}, {setWeight: 80}, {pause: {duration: "10"}}]
      script: [update, promote]
    matrix: {argo-rollouts: [v1.7.2]}
  - name: upgrade-noop
    label: "4709 names"
    params: {fleet: ../manifests/examples/route-names.yaml, from: v1.9.2, to: v1.10.1}
  - name: rollout
    label: "4261 scaled while paused"
    params: {rollout: "../manifests/examples/reported.yaml#held", script: [scale 8], quiet: 5s}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollout
    label: "4890 a weighted experiment"
    params: {rollout: "../manifests/examples/reported.yaml#trial", script: [update, analysis passes], quiet: 5s}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollout
    label: "2824 retry"
    params: {rollout: "../manifests/examples/reported.yaml#gated", script: [update, analysis fails, retry], quiet: 5s}
    matrix: {argo-rollouts: [v1.8.2, v1.9.2, v1.10.1]}
  - name: rollout
    label: "1760 no router"
    params: {rollout: "../manifests/examples/reported.yaml#plain", script: [update, promote], quiet: 5s}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollout
    label: "3565 image and replicas"
    params: {rollout: "../manifests/examples/reported.yaml#both", script: [update and scale 2], quiet: 5s}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollout
    label: "3850 inconclusive"
    params: {rollout: "../manifests/examples/reported.yaml#watched", script: [update, until 50, analysis inconclusive], quiet: 5s}
    matrix: {argo-rollouts: [v1.7.2, v1.8.2]}
  - name: rollout
    label: "4463 a new selector"
    params:
      rollout: "../manifests/examples/reported.yaml#tagged"
      script: [{patch: {spec: {selector: {matchLabels: {team: b}}, template: {metadata: {labels: {team: b}}}}}}]
      quiet: 5s
    matrix: {argo-rollouts: [v1.8.2, v1.9.2]}
  - name: upgrade-noop
    label: "4832 anti-affinity"
    params: {fleet: ../manifests/examples/anti-affinity.yaml, from: v1.8.2, to: v1.8.2}
