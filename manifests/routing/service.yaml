# The Service through which real requests reach a Rollout without traffic routing.
apiVersion: v1
kind: Service
metadata: {name: drill}
spec:
  selector: {app: drill}
  ports:
  - {name: http, port: 80, targetPort: 8080}
