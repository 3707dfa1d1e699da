apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: nginx, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: nginx}}
  template:
    metadata: {labels: {app: nginx}}
    spec:
      containers: [{name: app, image: "registry.example/nginx:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: nginx-stable
      canaryService: nginx-canary
      trafficRouting: {nginx: {stableIngress: nginx}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: nginx-stable, namespace: shop, labels: {app: nginx}}
spec: {selector: {app: nginx}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: nginx-canary, namespace: shop, labels: {app: nginx}}
spec: {selector: {app: nginx}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: nginx, namespace: shop}
spec:
  rules:
  - host: nginx.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: nginx-stable, port: {number: 80}}}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: nginx-dynamic, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: nginx-dynamic}}
  template:
    metadata: {labels: {app: nginx-dynamic}}
    spec:
      containers: [{name: app, image: "registry.example/nginx-dynamic:1"}]
  strategy:
    canary:
      stableService: nginx-dynamic-stable
      canaryService: nginx-dynamic-canary
      trafficRouting: {nginx: {stableIngress: nginx-dynamic}}
      dynamicStableScale: true
      steps: [{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: nginx-dynamic-stable, namespace: shop, labels: {app: nginx-dynamic}}
spec: {selector: {app: nginx-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: nginx-dynamic-canary, namespace: shop, labels: {app: nginx-dynamic}}
spec: {selector: {app: nginx-dynamic}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: nginx-dynamic, namespace: shop}
spec:
  rules:
  - host: nginx-dynamic.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: nginx-dynamic-stable, port: {number: 80}}}}]}
