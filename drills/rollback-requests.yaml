# The rollback incident as clients see it: ten real pods with istiod, at 400
# requests per second. Each pod can serve 60 per second, 1.5 times its normal share.
# Both step lists run, so that their failed requests can be compared. Both kinds of
# routing run where versions differ: with subsets, v1.8.2 waits for two pods and
# v1.8.3 for one.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-requests
  summary: the rollback at 400 requests per second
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
