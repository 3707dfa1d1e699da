# The autoscaler of the Deployment under test. The scenario sets the replica range. There is no
# spec.behavior, so the controller's flags apply.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: drill
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: drill}
  maxReplicas: 1
  metrics:
  # The metric under test. It is not cpu, because the controller ignores the CPU usage of pods that
  # are not ready.
  - type: Resource
    resource:
      name: memory
      target: {type: AverageValue, averageValue: 100Mi}
  # A counter far below its target, which never decides the size. The controller
  # writes a status only when it differs, so that without it a sync that changes
  # nothing would leave no trace.
  - type: Resource
    resource:
      name: reckon.dev/pulse
      target: {type: AverageValue, averageValue: 1M}
