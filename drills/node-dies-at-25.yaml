# An example of a script for your own Rollout. Three canary pods are lost at 25 % of the traffic,
# and the update is aborted and retried.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: node-dies-at-25
  summary: losing canary pods at 25 %, then abort and retry
spec:
  scenarios:
  - name: rollout
    params:
      rollout: ../manifests/examples/checkout.yaml
      script:
      - update
      - promote                         # past the pause at 10
      - lose: {pods: 3, of: canary}
      - abort
      - retry
    matrix: {argo-rollouts: [v1.8.3, v1.9.2]}
    guards: {overload: 1.5}
