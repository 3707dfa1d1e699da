apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: apps, namespace: flux-system}
spec:
  interval: 10m
  path: ./harness/tools/snapshot/testdata/repositories/flux/apps/prod
  prune: true
  sourceRef: {kind: GitRepository, name: flux-system}
  postBuild: {substitute: {replicas: "6"}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: search, namespace: shop}
spec:
  interval: 10m
  chart: {spec: {chart: ./harness/tools/snapshot/testdata/repositories/flux/charts/search, sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}}
  driftDetection: {mode: enabled}
  valuesFrom: [{kind: ConfigMap, name: search}]
  values: {replicas: 3}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: search, namespace: shop}
data: {values.yaml: "minAvailable: 3"}
