# A burst of pushes makes the autoscaler add istiod replicas. It removes them soon afterwards, or
# after its default stabilization window of five minutes.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-autoscaled
  summary: whether autoscaled istiod replicas receive any connections
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: istiod-autoscaled
    label: 5 s of memory
  - name: istiod-autoscaled
    label: without behavior
    params: {stabilizationWindowSeconds: -1}
  gate: {claims: fail, guards: report}
