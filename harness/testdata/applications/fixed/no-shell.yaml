# The sleep action needs no shell in the image.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: no-shell
spec:
  replicas: 2
  selector:
    matchLabels:
      app: no-shell
  template:
    metadata:
      labels:
        app: no-shell
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node-noshell:1
          command: [/usr/bin/node, /app/close.js]
          ports:
            - containerPort: 8080
          readinessProbe:
            httpGet:
              path: /
              port: 8080
            periodSeconds: 2
          lifecycle:
            preStop:
              sleep:
                seconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: no-shell
spec:
  selector:
    app: no-shell
  ports:
    - port: 80
      targetPort: 8080
