# `kubectl rollout restart` of a Deployment with one pod, and the settings that decide whether the
# restart causes an outage.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: single-replica-restart
  summary: nine ways to restart a single-pod Deployment
spec:
  cluster: {provider: embedded}
  parallel: 6
  scenarios:
  - {name: single-replica-restart, label: defaults}
  - name: single-replica-restart
    label: no surge
    params: {maxSurge: 0, maxUnavailable: 1}
  - name: single-replica-restart
    label: 1 percent unavailable
    params: {maxSurge: 0, maxUnavailable: 1%}
  - name: single-replica-restart
    label: minReadySeconds
    params: {minReadySeconds: 3}
  - name: single-replica-restart
    label: Recreate
    params: {strategy: Recreate}
  - name: single-replica-restart
    label: Recreate and lingering
    params: {strategy: Recreate, linger: 3s}
  - name: single-replica-restart
    label: a budget beside it
    params: {budget: true}
  - name: single-replica-restart
    label: flapping
    params: {minReadySeconds: 4, flap: true}
  - name: single-replica-restart
    label: lingering
    params: {linger: 8s}
