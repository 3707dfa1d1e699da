apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: oversized, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: oversized}}
  template:
    metadata: {labels: {app: oversized}}
    spec:
      containers: [{name: app, image: "registry.example/oversized:1"}]
  strategy:
    canary:
      stableService: oversized-stable
      canaryService: oversized-canary
      trafficRouting: {istio: {virtualService: {name: oversized, routes: [primary]}}}
      minPodsPerReplicaSet: 2
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: oversized-stable, namespace: shop, labels: {app: oversized}}
spec: {selector: {app: oversized}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: oversized-canary, namespace: shop, labels: {app: oversized}}
spec: {selector: {app: oversized}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: oversized, namespace: shop}
spec:
  hosts: [oversized]
  http:
  - name: primary
    route:
    - {destination: {host: oversized-stable}, weight: 100}
    - {destination: {host: oversized-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: pinned, namespace: shop}
spec:
  replicas: 8
  selector: {matchLabels: {app: pinned}}
  template:
    metadata: {labels: {app: pinned}}
    spec:
      containers: [{name: app, image: "registry.example/pinned:1"}]
  strategy:
    canary:
      stableService: pinned-stable
      canaryService: pinned-canary
      trafficRouting: {istio: {virtualService: {name: pinned, routes: [primary]}}}
      steps: [{setCanaryScale: {replicas: 1}}, {setWeight: 50}, {pause: {duration: 2}}]
---
apiVersion: v1
kind: Service
metadata: {name: pinned-stable, namespace: shop, labels: {app: pinned}}
spec: {selector: {app: pinned}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: pinned-canary, namespace: shop, labels: {app: pinned}}
spec: {selector: {app: pinned}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: pinned, namespace: shop}
spec:
  hosts: [pinned]
  http:
  - name: primary
    route:
    - {destination: {host: pinned-stable}, weight: 100}
    - {destination: {host: pinned-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: shrinking, namespace: shop}
spec:
  replicas: 8
  selector: {matchLabels: {app: shrinking}}
  template:
    metadata: {labels: {app: shrinking}}
    spec:
      containers: [{name: app, image: "registry.example/shrinking:1"}]
  strategy:
    canary:
      stableService: shrinking-stable
      canaryService: shrinking-canary
      trafficRouting: {istio: {virtualService: {name: shrinking, routes: [primary]}}}
      dynamicStableScale: true
      steps: [{setWeight: 90}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: shrinking-stable, namespace: shop, labels: {app: shrinking}}
spec: {selector: {app: shrinking}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: shrinking-canary, namespace: shop, labels: {app: shrinking}}
spec: {selector: {app: shrinking}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shrinking, namespace: shop}
spec:
  hosts: [shrinking]
  http:
  - name: primary
    route:
    - {destination: {host: shrinking-stable}, weight: 100}
    - {destination: {host: shrinking-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: single, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: single}}
  template:
    metadata: {labels: {app: single}}
    spec:
      containers: [{name: app, image: "registry.example/single:1"}]
  strategy:
    canary:
      trafficRouting: {istio: {virtualService: {name: single, routes: [primary]}, destinationRule: {name: single, stableSubsetName: stable, canarySubsetName: canary}}}
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: single, namespace: shop, labels: {app: single}}
spec: {selector: {app: single}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: single, namespace: shop}
spec:
  hosts: [single]
  http:
  - name: primary
    route:
    - {destination: {host: single, subset: stable}, weight: 100}
    - {destination: {host: single, subset: canary}, weight: 0}
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: single, namespace: shop}
spec: {host: single, subsets: [{name: stable, labels: {app: single}}, {name: canary, labels: {app: single}}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: unavailable, namespace: shop}
spec:
  replicas: 6
  selector: {matchLabels: {app: unavailable}}
  template:
    metadata: {labels: {app: unavailable}}
    spec:
      containers: [{name: app, image: "registry.example/unavailable:1"}]
  strategy:
    canary:
      maxUnavailable: 4
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: unavailable, namespace: shop, labels: {app: unavailable}}
spec: {selector: {app: unavailable}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: growing, namespace: shop}
spec:
  selector: {matchLabels: {app: growing}}
  template:
    metadata: {labels: {app: growing}}
    spec:
      containers: [{name: app, image: "registry.example/growing:1"}]
  strategy:
    canary:
      stableService: growing-stable
      canaryService: growing-canary
      trafficRouting: {istio: {virtualService: {name: growing, routes: [primary]}}}
      steps: [{setCanaryScale: {replicas: 4}}, {setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: growing-stable, namespace: shop, labels: {app: growing}}
spec: {selector: {app: growing}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: growing-canary, namespace: shop, labels: {app: growing}}
spec: {selector: {app: growing}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: growing, namespace: shop}
spec:
  hosts: [growing]
  http:
  - name: primary
    route:
    - {destination: {host: growing-stable}, weight: 100}
    - {destination: {host: growing-canary}, weight: 0}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: growing, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: growing}
  minReplicas: 8
  maxReplicas: 12
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: timed, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: timed}}
  template:
    metadata: {labels: {app: timed}}
    spec:
      containers: [{name: app, image: "registry.example/timed:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
  strategy:
    canary:
      stableService: timed-stable
      canaryService: timed-canary
      trafficRouting: {istio: {virtualService: {name: timed, routes: [primary]}}}
      steps: [{setWeight: 10}, {pause: {duration: 2s}}, {setWeight: 30}, {pause: {duration: 5m}}, {setWeight: 60}, {pause: {duration: 5m}}]
---
apiVersion: v1
kind: Service
metadata: {name: timed-stable, namespace: shop, labels: {app: timed}}
spec: {selector: {app: timed}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: timed-canary, namespace: shop, labels: {app: timed}}
spec: {selector: {app: timed}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: timed, namespace: shop}
spec:
  hosts: [timed]
  http:
  - name: primary
    route:
    - {destination: {host: timed-stable}, weight: 100}
    - {destination: {host: timed-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: no-pause, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: no-pause}}
  template:
    metadata: {labels: {app: no-pause}}
    spec:
      containers: [{name: app, image: "registry.example/no-pause:1"}]
  strategy:
    canary:
      stableService: no-pause-stable
      canaryService: no-pause-canary
      trafficRouting: {istio: {virtualService: {name: no-pause, routes: [primary]}}}
      steps: [{setWeight: 100}]
---
apiVersion: v1
kind: Service
metadata: {name: no-pause-stable, namespace: shop, labels: {app: no-pause}}
spec: {selector: {app: no-pause}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: no-pause-canary, namespace: shop, labels: {app: no-pause}}
spec: {selector: {app: no-pause}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: no-pause, namespace: shop}
spec:
  hosts: [no-pause]
  http:
  - name: primary
    route:
    - {destination: {host: no-pause-stable}, weight: 100}
    - {destination: {host: no-pause-canary}, weight: 0}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: no-steps, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: no-steps}}
  template:
    metadata: {labels: {app: no-steps}}
    spec:
      containers: [{name: app, image: "registry.example/no-steps:1"}]
  strategy:
    canary:
      maxSurge: 1
---
apiVersion: v1
kind: Service
metadata: {name: no-steps, namespace: shop, labels: {app: no-steps}}
spec: {selector: {app: no-steps}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: idle, namespace: shop}
spec:
  replicas: 0
  selector: {matchLabels: {app: idle}}
  template:
    metadata: {labels: {app: idle}}
    spec:
      containers: [{name: app, image: "registry.example/idle:1"}]
  strategy:
    canary:
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: idle, namespace: shop, labels: {app: idle}}
spec: {selector: {app: idle}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: unrouted, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: unrouted}}
  template:
    metadata: {labels: {app: unrouted}}
    spec:
      containers: [{name: app, image: "registry.example/unrouted:1"}]
  strategy:
    canary:
      stableService: unrouted-stable
      canaryService: unrouted-canary
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: unrouted-stable, namespace: shop, labels: {app: unrouted}}
spec: {selector: {app: unrouted}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: unrouted-canary, namespace: shop, labels: {app: unrouted}}
spec: {selector: {app: unrouted}, ports: [{name: http, port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: unrouted, namespace: shop}
spec:
  rules:
  - host: unrouted.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: unrouted-stable, port: {number: 80}}}}]}
