# The autoscaler of istiod. Bounds and behavior are filled in by the scenario.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: istiod
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: istiod}
  maxReplicas: 1
  metrics:
  # The total usage of all replicas. The target is 1 per replica.
  - type: External
    external:
      metric: {name: readings, selector: {matchLabels: {of: load}}}
      target: {type: AverageValue, averageValue: "1"}
  # A counter far below its target, so that every sync changes the status and is recorded.
  - type: External
    external:
      metric: {name: readings, selector: {matchLabels: {of: pulse}}}
      target: {type: Value, value: 1M}
