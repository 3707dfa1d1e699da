apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: store}}
  template:
    metadata: {labels: {app: store}}
    spec:
      containers: [{name: app, image: "registry.example/store:1"}]
  serviceName: store
---
apiVersion: v1
kind: Service
metadata: {name: store, namespace: shop, labels: {app: store}}
spec: {selector: {app: store}, ports: [{name: http, port: 80}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: store, namespace: shop}
spec: {maxUnavailable: 0, selector: {matchLabels: {app: store}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: by-hand, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: by-hand}}
  template:
    metadata: {labels: {app: by-hand}}
    spec:
      containers: [{name: app, image: "registry.example/by-hand:1"}]
  serviceName: by-hand
  updateStrategy: {type: OnDelete}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: lone, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: lone}}
  template:
    metadata: {labels: {app: lone}}
    spec:
      containers: [{name: app, image: "registry.example/lone:1"}]
  serviceName: lone
---
apiVersion: v1
kind: Service
metadata: {name: lone, namespace: shop, labels: {app: lone}}
spec: {selector: {app: lone}, ports: [{name: http, port: 80}]}
