# Its preStop hook needs a shell, which the image does not have.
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
              exec:
                command: [/bin/sh, -c, sleep 10]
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
