# Tests your canary steps on your current Argo Rollouts version and on the next one.
# To follow edits of your manifests, replace each params with {rollout: ../manifests}.
# Reckon runs every combination in a matrix.
apiVersion: reckon/v1
kind: Drill
metadata: {name: checkout}
spec:
  cluster: {provider: embedded, kubernetes: v1.34.3}
  scenarios:
  - name: rollback-window
    params: {replicas: 12, steps: [10, pause, 50, pause, 100], rollbackWindow: 0} # 0: not set
    matrix: {argo-rollouts: [v1.8.3, v1.9.2]}
    guards: {overload: 1.5} # maximum load on a pod, as a multiple of its normal load
  - name: canary-abort
    params: {steps: [10, pause, 50, pause forever, 100]}
    matrix: {argo-rollouts: [v1.8.3, v1.9.2]}
