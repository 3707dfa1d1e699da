# The Rollout under test. The scenario sets replicas, steps and routing, and controls pod readiness
# through the readiness gate.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: drill
spec:
  revisionHistoryLimit: 10
  progressDeadlineSeconds: 600
  selector:
    matchLabels: {app: drill}
  template:
    metadata:
      labels: {app: drill}
    spec:
      terminationGracePeriodSeconds: 0
      readinessGates:
      - conditionType: reckon.dev/ready
      containers:
      - name: app
        image: reckon.dev/drill:v1
        ports:
        - {name: http, containerPort: 8080}
  strategy:
    canary: {}
