# A placeholder for istiod's Deployment, which the autoscaler scales. Reckon runs one local istiod
# process for each of its replicas.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: istiod
spec:
  selector: {matchLabels: {app: istiod}}
  template:
    metadata: {labels: {app: istiod}}
    spec:
      containers:
      - {name: discovery, image: reckon.dev/drill:v1}
