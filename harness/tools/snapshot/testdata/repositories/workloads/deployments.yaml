apiVersion: apps/v1
kind: Deployment
metadata: {name: safe, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: safe}}
  template:
    metadata: {labels: {app: safe}}
    spec:
      containers: [{name: app, image: "registry.example/safe:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
---
apiVersion: v1
kind: Service
metadata: {name: safe, namespace: shop, labels: {app: safe}}
spec: {selector: {app: safe}, ports: [{name: http, port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: safe, namespace: shop}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: safe}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: twin, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: twin}}
  template:
    metadata: {labels: {app: twin}}
    spec:
      containers: [{name: app, image: "registry.example/twin:1", lifecycle: {preStop: {sleep: {seconds: 5}}}}]
---
apiVersion: v1
kind: Service
metadata: {name: twin, namespace: shop, labels: {app: twin}}
spec: {selector: {app: twin}, ports: [{name: http, port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: twin, namespace: shop}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: twin}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: no-surge, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: no-surge}}
  template:
    metadata: {labels: {app: no-surge}}
    spec:
      containers: [{name: app, image: "registry.example/no-surge:1"}]
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
---
apiVersion: v1
kind: Service
metadata: {name: no-surge, namespace: shop, labels: {app: no-surge}}
spec: {selector: {app: no-surge}, ports: [{name: http, port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: recreated, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: recreated}}
  template:
    metadata: {labels: {app: recreated}}
    spec:
      containers: [{name: app, image: "registry.example/recreated:1"}]
  strategy: {type: Recreate}
---
apiVersion: v1
kind: Service
metadata: {name: recreated, namespace: shop, labels: {app: recreated}}
spec: {selector: {app: recreated}, ports: [{name: http, port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reset, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: reset}}
  template:
    metadata: {labels: {app: reset}}
    spec:
      containers: [{name: app, image: "registry.example/reset:1"}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: reset, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: reset}
  minReplicas: 2
  maxReplicas: 20
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: contested, namespace: shop}
spec:
  selector: {matchLabels: {app: contested}}
  template:
    metadata: {labels: {app: contested}}
    spec:
      containers: [{name: app, image: "registry.example/contested:1"}]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: contested, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: contested}
  minReplicas: 2
  maxReplicas: 6
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: contested, namespace: shop}
spec: {scaleTargetRef: {name: contested}, triggers: [{type: cpu, metadata: {value: "60"}}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: killed, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: killed}}
  template:
    metadata: {labels: {app: killed}}
    spec:
      containers: [{name: app, image: "registry.example/killed:1", lifecycle: {preStop: {exec: {command: [sleep, "30"]}}}}]
---
apiVersion: v1
kind: Service
metadata: {name: killed, namespace: shop, labels: {app: killed}}
spec: {selector: {app: killed}, ports: [{name: http, port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: spread, namespace: shop}
spec:
  replicas: 4
  selector: {matchLabels: {app: spread}}
  template:
    metadata: {labels: {app: spread}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: spread}}}
      containers: [{name: app, image: "registry.example/spread:1"}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: spread, namespace: shop}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: spread}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reader, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: reader}}
  template:
    metadata: {labels: {app: reader, team: data}}
    spec:
      containers: [{name: app, image: "registry.example/reader:1"}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: writer, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: writer}}
  template:
    metadata: {labels: {app: writer, team: data}}
    spec:
      containers: [{name: app, image: "registry.example/writer:1"}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: data, namespace: shop}
spec: {minAvailable: 4, selector: {matchLabels: {team: data}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: accepted, namespace: shop, annotations: {reckon.dev/accept: "drain: agreed with the team"}}
spec:
  replicas: 1
  selector: {matchLabels: {app: accepted}}
  template:
    metadata: {labels: {app: accepted}}
    spec:
      containers: [{name: app, image: "registry.example/accepted:1"}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: accepted, namespace: shop}
spec: {minAvailable: 1, selector: {matchLabels: {app: accepted}}}
