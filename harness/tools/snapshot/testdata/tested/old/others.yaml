apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger, namespace: shop, annotations: {reckon.dev/accept: "drain: agreed with the team"}}
spec:
  replicas: 1
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      containers: [{name: app, image: "registry.example/ledger:1"}]
  serviceName: ledger
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: ledger, namespace: shop}
spec: {maxUnavailable: 0, selector: {matchLabels: {app: ledger}}}
---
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
