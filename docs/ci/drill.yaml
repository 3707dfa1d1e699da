# Your steps, on the release that you run and on the one that comes next. Every
# combination of a matrix is a run.
apiVersion: reckon/v1
kind: Drill
metadata: {name: checkout}
spec:
  cluster: {provider: embedded, kubernetes: v1.34.3}
  scenarios:
  - name: rollback-window
    params: {replicas: 12, steps: [10, pause, 50, pause, 100], rollbackWindow: 3}
    matrix: {argo-rollouts: [v1.8.3, v1.9.2]}
    guards: {overload: 1.5} # times its fair share that a pod may get
  - name: canary-abort
    params: {steps: [10, pause, 50, pause forever, 100]}
    matrix: {argo-rollouts: [v1.8.3, v1.9.2]}
  gate: {claims: fail, guards: report} # what makes the night red
