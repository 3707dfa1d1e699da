apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello
  namespace: shop
spec:
  replicas: 3
  selector:
    matchLabels: {app: hello}
  template:
    metadata:
      labels: {app: hello}
    spec:
      containers:
      - name: hello
        image: localhost/hello:1
        ports:
        - containerPort: 8080
        readinessProbe:
          httpGet: {path: /, port: 8080}
          periodSeconds: 2
        lifecycle:
          preStop:
            exec: {command: [/bin/sh, -c, sleep 5]}
---
apiVersion: v1
kind: Service
metadata:
  name: hello
  namespace: shop
spec:
  selector: {app: hello}
  ports:
  - {port: 80, targetPort: 8080}
