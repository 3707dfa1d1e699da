# A preStop sleep keeps the pod serving until the Service stops sending to it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gunicorn
spec:
  replicas: 2
  selector:
    matchLabels:
      app: gunicorn
  template:
    metadata:
      labels:
        app: gunicorn
    spec:
      containers:
        - name: app
          image: localhost/reckon-applications/gunicorn:1
          ports:
            - containerPort: 8000
          readinessProbe:
            httpGet:
              path: /
              port: 8000
            periodSeconds: 2
          lifecycle:
            preStop:
              sleep:
                seconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: gunicorn
spec:
  selector:
    app: gunicorn
  ports:
    - port: 80
      targetPort: 8000
