# The Deployment under test. The scenario sets replicas, strategy and timings, and controls pod
# readiness through the readiness gate.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: drill
spec:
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
