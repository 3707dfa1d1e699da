apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: alb, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: alb}}
  template:
    metadata: {labels: {app: alb}}
    spec:
      containers: [{name: app, image: "registry.example/alb:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: alb-stable
      canaryService: alb-canary
      trafficRouting: {alb: {ingress: alb, servicePort: 80}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: alb-stable, namespace: shop, labels: {app: alb}}
spec: {selector: {app: alb}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: alb-canary, namespace: shop, labels: {app: alb}}
spec: {selector: {app: alb}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: alb, namespace: shop}
spec:
  rules:
  - host: alb.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: alb-stable, port: {name: use-annotation}}}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: alb-dynamic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: alb-dynamic}}
  template:
    metadata: {labels: {app: alb-dynamic}}
    spec:
      containers: [{name: app, image: "registry.example/alb-dynamic:1"}]
  strategy:
    canary:
      stableService: alb-dynamic-stable
      canaryService: alb-dynamic-canary
      trafficRouting: {alb: {ingress: alb-dynamic, servicePort: 80}}
      dynamicStableScale: true
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: alb-dynamic-stable, namespace: shop, labels: {app: alb-dynamic}}
spec: {selector: {app: alb-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: alb-dynamic-canary, namespace: shop, labels: {app: alb-dynamic}}
spec: {selector: {app: alb-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: alb-dynamic, namespace: shop}
spec:
  rules:
  - host: alb-dynamic.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: alb-dynamic-stable, port: {name: use-annotation}}}}]}
