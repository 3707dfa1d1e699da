# A rolling update of a Deployment under a HorizontalPodAutoscaler, while every pod
# uses the same all the time: do the surge's pods count as load?
apiVersion: reckon/v1
kind: Drill
metadata:
  name: autoscaled-update
  summary: an update under an autoscaler, at the target, inside and outside of its tolerance
spec:
  cluster: {provider: embedded}
  scenarios:
  - {name: autoscaled-update, label: at the target}
  - name: autoscaled-update
    label: inside the tolerance
    params: {usage: 105}
  # Above the target all the time: the size is at its maximum before the update begins.
  - name: autoscaled-update
    label: above the target
    params: {usage: 130, maxReplicas: 12}
  # Below the target, and held at its size by minReplicas: the update raises it.
  - name: autoscaled-update
    label: below the target
    params: {usage: 85, minReplicas: 8, maxReplicas: 10, startup: 13s}
  # The same without a bound that is near: how far it goes is a matter of when syncs
  # fall, so that only its least and its most are predicted.
  - name: autoscaled-update
    label: far from the bound
    params: {usage: 85, minReplicas: 8, maxReplicas: 40, startup: 13s}
