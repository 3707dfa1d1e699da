# The rollback incident with real requests, and without containers: Traefik carries 100
# requests per second to ten simulated pods. Each pod can serve 30 per second, three
# times its normal share. Deleted pods serve for another 5 s, so only the overload of the
# first pods fails requests. Without the last setWeight, the rollback fails none.
# Pods become ready every 2 s, so the overload outlasts the delay of the proxy.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollback-proxy
  summary: the rollback with real requests through Traefik, and its fix
spec:
  cluster: {provider: embedded}
  parallel: 2
  releases: {argo-rollouts: [v1.8.2]}
  scenarios:
  - name: rollback-window
    label: the incident
    params: {requests: true, replicas: 10, steps: [5, pause, 100], rate: 100, concurrency: 6, ramp: 2s, preStop: 5s, quiet: 5s}
  - name: rollback-window
    label: no last setWeight
    params: {requests: true, replicas: 10, steps: [5, pause], rate: 100, concurrency: 6, ramp: 2s, preStop: 5s, quiet: 5s}
  gate: {claims: fail, guards: report}
