# The autoscaler of the Rollout under test. The scenario sets the replica range. There is no
# spec.behavior, so the controller's flags apply.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: drill
spec:
  scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: drill}
  maxReplicas: 1
  metrics:
  # The total load of all pods. The target is 1 per pod.
  - type: External
    external:
      metric: {name: readings, selector: {matchLabels: {of: load}}}
      target: {type: AverageValue, averageValue: "1"}
  # A counter far below its target, which never decides the size. The controller writes
  # a status only when it differs, so that without it a sync that changes nothing would
  # leave no trace.
  - type: External
    external:
      metric: {name: readings, selector: {matchLabels: {of: pulse}}}
      target: {type: Value, value: 1M}
