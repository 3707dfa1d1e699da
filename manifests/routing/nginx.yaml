# Service routing for runs with real requests, because Traefik cannot carry an Istio route. The
# controller moves the selectors of two Services, and sets the weight on a copy of the Ingress.
apiVersion: v1
kind: Service
metadata: {name: drill-stable}
spec:
  selector: {app: drill}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: drill-canary}
spec:
  selector: {app: drill}
  ports:
  - {name: http, port: 80, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: drill}
spec:
  ingressClassName: nginx
  rules:
  - host: drill.invalid
    http:
      paths:
      - path: /
        pathType: Prefix
        backend:
          service: {name: drill-stable, port: {number: 80}}
