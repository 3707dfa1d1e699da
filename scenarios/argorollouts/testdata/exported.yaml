apiVersion: v1
kind: List
items:
- apiVersion: argoproj.io/v1alpha1
  kind: Rollout
  metadata:
    name: cart
    namespace: shop
    uid: 6f3f0f2e-0000-4000-8000-000000000001
    resourceVersion: "4711"
    annotations: {rollout.argoproj.io/revision: "12"}
    managedFields: [{manager: kubectl, operation: Apply}]
  spec:
    minReadySeconds: 30
    restartAt: "2026-01-02T03:04:05Z"
    workloadRef: {apiVersion: apps/v1, kind: Deployment, name: cart}
    strategy:
      canary:
        canaryService: cart-canary
        stableService: cart-stable
        dynamicStableScale: true
        trafficRouting: {istio: {virtualService: {name: cart.mesh, routes: [primary, other]}}}
        steps: [{setWeight: 50}, {pause: {}}]
  status: {phase: Healthy, stableRS: abc}
- apiVersion: argoproj.io/v1alpha1
  kind: Rollout
  metadata: {name: pay, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: pay}}
    template:
      metadata: {labels: {app: pay}}
      spec: {containers: [{name: app, image: pay, env: [{name: PASSWORD, value: hunter2}]}]}
    strategy: {canary: {canaryService: a, stableService: b, trafficRouting: {alb: {ingress: pay, servicePort: 80}}, steps: [{setWeight: 10}, {pause: {}}]}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: cart, namespace: shop}
  spec:
    replicas: 0
    selector: {matchLabels: {app: cart}}
    template:
      metadata: {labels: {app: cart}}
      spec: {containers: [{name: app, image: cart}]}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: cart, namespace: shop}
  spec:
    minReplicas: 3
    maxReplicas: 40
    scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: cart}
