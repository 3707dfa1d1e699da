# Service routing: the controller moves the selectors of two Services and the
# weights of one VirtualService.
#
# The first route matches no request. It lists both destinations, so that a proxyless gRPC client
# knows both clusters before a weight rises above 0. grpc-go fails requests at the moment when it
# learns of a new cluster.
apiVersion: v1
kind: Service
metadata: {name: drill-stable}
spec:
  selector: {app: drill}
  ports:
  - {name: grpc, port: 8080, targetPort: 8080}
  - {name: http, port: 80, targetPort: 8081}
---
apiVersion: v1
kind: Service
metadata: {name: drill-canary}
spec:
  selector: {app: drill}
  ports:
  - {name: grpc, port: 8080, targetPort: 8080}
  - {name: http, port: 80, targetPort: 8081}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: drill}
spec:
  hosts: [drill-stable]
  http:
  - name: keep
    match: [{headers: {x-keep-clusters: {exact: never}}}]
    retries: {attempts: 0}
    route:
    - {destination: {host: drill-stable}, weight: 50}
    - {destination: {host: drill-canary}, weight: 50}
  - name: primary
    retries: {attempts: 0}
    route:
    - {destination: {host: drill-stable}, weight: 100}
    - {destination: {host: drill-canary}, weight: 0}
