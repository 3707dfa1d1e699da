apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: rejected, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: rejected}}
  template:
    metadata: {labels: {app: rejected}}
    spec:
      containers: [{name: app, image: "registry.example/rejected:1"}]
  strategy:
    canary:
      steps: [{setWeight: 120}]
---
apiVersion: v1
kind: Service
metadata: {name: rejected, namespace: shop, labels: {app: rejected}}
spec: {selector: {app: rejected}, ports: [{name: http, port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: rejected, namespace: shop}
spec: {minAvailable: 2, selector: {matchLabels: {app: rejected}}}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: misspelt, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: misspelt}}
  template:
    metadata: {labels: {app: misspelt}}
    spec:
      containers: [{name: app, image: "registry.example/misspelt:1"}]
  strategy:
    canary:
      stableService: misspelt-stabel
      canaryService: misspelt-canary
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: misspelt-stable, namespace: shop, labels: {app: misspelt}}
spec: {selector: {app: misspelt}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: misspelt-canary, namespace: shop, labels: {app: misspelt}}
spec: {selector: {app: misspelt}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: relabeled, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: relabeled}}
  template:
    metadata: {labels: {app: relabeled, role: web}}
    spec:
      containers: [{name: app, image: "registry.example/relabeled:1"}]
  strategy:
    canary:
      canaryMetadata: {labels: {role: canary}}
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: relabeled, namespace: shop, labels: {app: relabeled}}
spec: {selector: {app: relabeled, role: web}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: apart, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: apart}}
  template:
    metadata: {labels: {app: apart}}
    spec:
      affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}
      containers: [{name: app, image: "registry.example/apart:1"}]
  strategy:
    canary:
      antiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {}}
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: apart, namespace: shop, labels: {app: apart}}
spec: {selector: {app: apart}, ports: [{name: http, port: 80}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: converted, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: converted}}
  template:
    metadata: {labels: {app: converted}}
    spec:
      containers: [{name: app, image: "registry.example/converted:1"}]
  strategy:
    canary:
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: converted, namespace: shop, labels: {app: converted}}
spec: {selector: {app: converted}, ports: [{name: http, port: 80}]}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: converted, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: converted}
  minReplicas: 2
  maxReplicas: 6
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: templated, namespace: shop}
spec:
  replicas: "${REPLICAS}"
  selector: {matchLabels: {app: templated}}
  template:
    metadata: {labels: {app: templated}}
    spec:
      containers: [{name: app, image: "registry.example/templated:1"}]
  strategy:
    canary:
      steps: [{setWeight: 50}, {pause: {}}]
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: referring, namespace: shop}
spec:
  replicas: 2
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: referred}
  strategy: {canary: {steps: [{setWeight: 50}, {pause: {}}]}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: referred, namespace: shop}
spec:
  replicas: 0
  selector: {matchLabels: {app: referred}}
  template:
    metadata: {labels: {app: referred}}
    spec:
      containers: [{name: app, image: "registry.example/referred:1"}]
