apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: storefront
  namespace: web
spec:
  gateways: [istio-system/public]
  hosts: [www.example.com]
  http:
    - name: assets
      match: [{uri: {prefix: /assets/}}]
      route: [{destination: {host: assets.web.svc.cluster.local}}]
    - name: primary
      route:
        - destination: {host: storefront, subset: stable}
          weight: 100
        - destination: {host: storefront, subset: canary}
          weight: 0
---
apiVersion: networking.istio.io/v1beta1
kind: DestinationRule
metadata:
  name: storefront
  namespace: web
spec:
  host: storefront
  trafficPolicy: {connectionPool: {http: {http2MaxRequests: 1000}}}
  subsets:
    - {name: stable, labels: {app: storefront}}
    - {name: canary, labels: {app: storefront}}
---
apiVersion: networking.istio.io/v1beta1
kind: VirtualService
metadata:
  name: assets
  namespace: web
spec:
  hosts: [assets.web.svc.cluster.local]
  http:
    - route:
        - destination: {host: assets-stable}
          weight: 100
        - destination: {host: assets-canary}
          weight: 0
---
apiVersion: v1
kind: Service
metadata: {name: storefront, namespace: web}
spec:
  selector: {app: storefront}
  ports: [{name: http-web, port: 80, targetPort: 3000, appProtocol: http}]
---
apiVersion: v1
kind: Service
metadata: {name: assets-stable, namespace: web}
spec: {selector: {app: assets}, ports: [{name: http, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: assets-canary, namespace: web}
spec: {selector: {app: assets}, ports: [{name: http, port: 80, targetPort: 8080}]}
