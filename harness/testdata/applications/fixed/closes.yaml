# A preStop sleep keeps the pod serving until the Service stops sending to it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: closes
spec:
  replicas: 2
  selector:
    matchLabels:
      app: closes
  template:
    metadata:
      labels:
        app: closes
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/node:1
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
  name: closes
spec:
  selector:
    app: closes
  ports:
    - port: 80
      targetPort: 8080
