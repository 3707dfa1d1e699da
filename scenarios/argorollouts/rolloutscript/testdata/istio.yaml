# A Rollout with host routing whose VirtualService also has a gateway, a named match, a header route and
# a route to another team's Service.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers:
      - {name: app, image: "registry.example.com/cart:1", ports: [{name: web, containerPort: 3000}]}
  strategy:
    canary:
      stableService: cart
      canaryService: cart-canary
      dynamicStableScale: true
      trafficRouting: {istio: {virtualService: {name: cart, routes: [main]}}}
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports: [{name: http, port: 8000, targetPort: web}]
---
apiVersion: v1
kind: Service
metadata: {name: cart-canary, namespace: shop}
spec:
  selector: {app: cart}
  ports: [{name: http, port: 8000, targetPort: web}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: cart, namespace: shop}
spec:
  gateways: [istio-system/public, mesh]
  hosts: [cart.shop.svc.cluster.local, cart.example.com]
  http:
  - name: testers
    match: [{headers: {x-tester: {exact: "yes"}}}]
    route: [{destination: {host: cart-canary}}]
  - name: payments
    match: [{uri: {prefix: /pay}}]
    route: [{destination: {host: payments.billing.svc.cluster.local}}]
  - name: main
    match: [{name: all, uri: {prefix: /}}]
    route:
    - {destination: {host: cart.shop.svc.cluster.local}, weight: 100}
    - {destination: {host: cart-canary.shop.svc.cluster.local}, weight: 0}
