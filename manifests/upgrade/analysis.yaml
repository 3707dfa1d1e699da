# An analysis that takes no measurement during a drill. It runs until it is terminated, and then
# counts as successful.
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata:
  name: drill
spec:
  metrics:
  - name: never
    initialDelay: 24h
    successCondition: "true"
    provider:
      web: {url: "http://127.0.0.1:1/", jsonPath: "{$.never}"}
