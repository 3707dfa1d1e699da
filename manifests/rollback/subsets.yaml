# Subset routing with one Service: the controller changes the labels of two DestinationRule subsets
# and the weights of one VirtualService. services.yaml explains the first route of the
# VirtualService.
apiVersion: v1
kind: Service
metadata: {name: drill}
spec:
  selector: {app: drill}
  ports:
  - {name: grpc, port: 8080, targetPort: 8080}
  - {name: http, port: 80, targetPort: 8081}
---
apiVersion: networking.istio.io/v1alpha3
kind: DestinationRule
metadata: {name: drill}
spec:
  host: drill
  subsets:
  - name: stable
    labels: {app: drill}
  - name: canary
    labels: {app: drill}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: drill}
spec:
  hosts: [drill]
  http:
  - name: keep
    match: [{headers: {x-keep-clusters: {exact: never}}}]
    retries: {attempts: 0}
    route:
    - {destination: {host: drill, subset: stable}, weight: 50}
    - {destination: {host: drill, subset: canary}, weight: 50}
  - name: primary
    retries: {attempts: 0}
    route:
    - {destination: {host: drill, subset: stable}, weight: 100}
    - {destination: {host: drill, subset: canary}, weight: 0}
