# Rollouts that Argo Rollouts v1.9 treats differently from v1.8.

# On v1.9, an abort leaves traffic on the canary (upstream issue 4898).
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart, namespace: shop}
spec:
  replicas: 20
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: app, image: cart}]}
  strategy:
    canary:
      dynamicStableScale: true
      abortScaleDownDelaySeconds: 600
      stableService: cart
      canaryService: cart-canary
      trafficRouting: {istio: {virtualService: {name: cart}}}
      steps: [{setWeight: 20}, {setWeight: 50}, {setWeight: 80}, {pause: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec: {selector: {app: cart}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: cart-canary, namespace: shop}
spec: {selector: {app: cart}, ports: [{port: 80}]}
---
apiVersion: networking.istio.io/v1alpha3
kind: VirtualService
metadata: {name: cart, namespace: shop}
spec:
  hosts: [cart]
  http: [{route: [{destination: {host: cart}, weight: 100}, {destination: {host: cart-canary}, weight: 0}]}]
---
# v1.9 computes another hash of these steps, and deploys a version again that the failed Job has aborted.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: search, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: search}}
  template:
    metadata: {labels: {app: search}}
    spec: {containers: [{name: app, image: search}]}
  strategy:
    canary:
      steps: [{setWeight: 50}, {analysis: {templates: [{templateName: smoke}]}}]
---
apiVersion: argoproj.io/v1alpha1
kind: AnalysisTemplate
metadata: {name: smoke, namespace: shop}
spec:
  metrics:
  - name: smoke
    provider: {job: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: test, image: smoke}]}}}}}
---
# The Deployment is missing, so v1.8 panics.
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: mailer, namespace: shop}
spec:
  workloadRef: {apiVersion: apps/v1, kind: Deployment, name: mailer}
  strategy: {canary: {}}
