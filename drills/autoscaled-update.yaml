# A rolling update of a Deployment with a HorizontalPodAutoscaler and constant usage per pod. Does
# the autoscaler count the surge pods as load?
apiVersion: reckon/v1
kind: Drill
metadata:
  name: autoscaled-update
  summary: a Deployment update with an autoscaler near its target
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: autoscaled-update, label: at the target}
  - name: autoscaled-update
    label: inside the tolerance
    params: {usage: 105}
  # Usage is always above the target, so the Deployment starts at maxReplicas.
  - name: autoscaled-update
    label: above the target
    params: {usage: 130, maxReplicas: 12}
  # Usage is below the target and minReplicas holds the size. The update raises it.
  - name: autoscaled-update
    label: below the target
    params: {usage: 85, minReplicas: 8, maxReplicas: 10, startup: 13s}
  # The same with a distant maxReplicas. The peak depends on when the autoscaler syncs, so only a
  # minimum and a maximum are predicted.
  - name: autoscaled-update
    label: far from the bound
    params: {usage: 85, minReplicas: 8, maxReplicas: 40, startup: 13s}
