apiVersion: apps/v1
kind: Deployment
metadata: {name: reselected, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: reselected, tier: web}}
  template:
    metadata: {labels: {app: reselected, tier: web}}
    spec:
      containers: [{name: app, image: "registry.example/reselected:1"}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: autoscaled, namespace: shop}
spec:
  selector: {matchLabels: {app: autoscaled}}
  template:
    metadata: {labels: {app: autoscaled}}
    spec:
      containers: [{name: app, image: "registry.example/autoscaled:1"}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: autoscaled, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: autoscaled}
  minReplicas: 2
  maxReplicas: 20
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: windowed, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: windowed}}
  template:
    metadata: {labels: {app: windowed}}
    spec:
      containers: [{name: app, image: "registry.example/windowed:1"}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      stableService: windowed-stable
      canaryService: windowed-canary
      trafficRouting: {istio: {virtualService: {name: windowed, routes: [primary]}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: windowed-stable, namespace: shop, labels: {app: windowed}}
spec: {selector: {app: windowed}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: windowed-canary, namespace: shop, labels: {app: windowed}}
spec: {selector: {app: windowed}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: windowed, namespace: shop}
spec:
  hosts: [windowed]
  http:
  - name: primary
    route:
    - {destination: {host: windowed-stable}, weight: 100}
    - {destination: {host: windowed-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: fixed, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: fixed}}
  template:
    metadata: {labels: {app: fixed}}
    spec:
      containers: [{name: app, image: "registry.example/fixed:1"}]
  strategy:
    canary:
      stableService: fixed-stable
      canaryService: fixed-canary
      trafficRouting: {nginx: {stableIngress: fixed}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: fixed-stable, namespace: shop, labels: {app: fixed}}
spec: {selector: {app: fixed}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: fixed-canary, namespace: shop, labels: {app: fixed}}
spec: {selector: {app: fixed}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: fixed, namespace: shop}
spec:
  rules:
  - host: fixed.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: fixed-stable, port: {number: 80}}}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: grown, namespace: shop}
spec:
  replicas: 8
  selector: {matchLabels: {app: grown}}
  template:
    metadata: {labels: {app: grown}}
    spec:
      containers: [{name: app, image: "registry.example/grown:1"}]
  rollbackWindow: {revisions: 3}
  strategy:
    canary:
      trafficRouting: {istio: {virtualService: {name: grown, routes: [primary]}, destinationRule: {name: grown, stableSubsetName: stable, canarySubsetName: canary}}}
      steps: [{setWeight: 25}, {pause: {}}, {setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: grown, namespace: shop, labels: {app: grown}}
spec: {selector: {app: grown}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: grown, namespace: shop}
spec:
  hosts: [grown]
  http:
  - name: primary
    route:
    - {destination: {host: grown, subset: stable}, weight: 100}
    - {destination: {host: grown, subset: canary}, weight: 0}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: grown, namespace: shop}
spec: {host: grown, subsets: [{name: stable, labels: {app: grown}}, {name: canary, labels: {app: grown}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: untouched, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: untouched}}
  template:
    metadata: {labels: {app: untouched}}
    spec:
      containers: [{name: app, image: "registry.example/untouched:1"}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: untouched, namespace: shop}
spec: {minAvailable: 1, selector: {matchLabels: {app: untouched}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: added, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: added}}
  template:
    metadata: {labels: {app: added}}
    spec:
      containers: [{name: app, image: "registry.example/added:1"}]
