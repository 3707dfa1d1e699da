# What users get of the incident: ten real pods behind a real istiod, 400
# requests a second, each pod fit for 60 of them, which is half as much again as
# its share. With both lists of steps, so that the difference is counted in
# requests, and with both kinds of routing where the versions differ: with
# subsets, v1.8.2 waits for two pods, v1.8.3 for one.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-requests
  summary: the rollback on real pods under 400 requests a second, with both lists of steps and both kinds of routing
spec:
  cluster: {provider: kind}
  scenarios:
  - name: rollback-window
    label: the incident
    params: {replicas: 10, steps: [5, pause, 100], rate: 400}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollback-window
    label: no last setWeight
    params: {replicas: 10, steps: [5, pause], rate: 400}
    matrix: {argo-rollouts: [v1.8.2]}
  - name: rollback-window
    label: by subsets
    params: {replicas: 10, steps: [5, pause, 100], routing: subsets, rate: 400}
    matrix: {argo-rollouts: [v1.8.2, v1.8.3]}
  gate: {claims: fail, guards: report}
