# How many requests a single-pod restart fails, by shutdown behavior. SIGTERM races with the removal
# of the pod from the Service's endpoints.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: shutdown
  summary: failed requests during a restart, by shutdown behavior
spec:
  cluster: {provider: kind}
  scenarios:
  - {name: single-replica-restart, label: drain, params: {shutdown: drain}}
  - {name: single-replica-restart, label: drain and minReadySeconds, params: {shutdown: drain, minReadySeconds: 3}}
  - {name: single-replica-restart, label: exit at once, params: {shutdown: exit}}
  - {name: single-replica-restart, label: preStop sleep, params: {shutdown: drain, preStop: 3s}}
  - {name: single-replica-restart, label: drain and no surge, params: {shutdown: drain, maxSurge: 0, maxUnavailable: 1}}
  - {name: single-replica-restart, label: exit and no surge, params: {shutdown: exit, maxSurge: 0, maxUnavailable: 1}}
  - {name: single-replica-restart, label: preStop and no surge, params: {shutdown: drain, preStop: 3s, maxSurge: 0, maxUnavailable: 1}}
  - {name: single-replica-restart, label: Recreate, params: {shutdown: drain, strategy: Recreate}}
  - {name: rolling-update, label: four pods, params: {replicas: 4, maxUnavailable: 0, maxSurge: 1, startup: 1s}}
  - {name: rolling-update, label: four pods with preStop, params: {replicas: 4, maxUnavailable: 0, maxSurge: 1, startup: 1s, preStop: 3s}}
  gate: {claims: fail, guards: report}
