apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: ping-pong, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: ping-pong}}
  template:
    metadata: {labels: {app: ping-pong}}
    spec:
      containers: [{name: app, image: "registry.example/ping-pong:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      pingPong: {pingService: ping-pong-ping, pongService: ping-pong-pong}
      trafficRouting: {alb: {ingress: ping-pong, rootService: ping-pong, servicePort: 80}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: ping-pong, namespace: shop, labels: {app: ping-pong}}
spec: {selector: {app: ping-pong}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: ping-pong-ping, namespace: shop, labels: {app: ping-pong}}
spec: {selector: {app: ping-pong}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: ping-pong-pong, namespace: shop, labels: {app: ping-pong}}
spec: {selector: {app: ping-pong}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ping-pong, namespace: shop}
spec:
  rules:
  - host: ping-pong.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: ping-pong, port: {name: use-annotation}}}}]}
