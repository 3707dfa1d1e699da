apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: plain, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: plain
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: overlay, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: overlay
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: defaults, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: chart
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: file, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: chart
    helm:
      valueFiles: [../deploy/file-values.yaml]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: text, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: chart
    helm:
      values: |
        user: hushTextAbove
        replicas: 1
        password: hushTextBelow
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: object, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: chart
    helm:
      valuesObject:
        user: hushObjectAbove
        replicas: 1
        password: hushObjectBelow
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: parameters, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://example.com/shop.git
    path: chart
    helm:
      parameters:
      - {name: user, value: hushParameterAbove}
      - {name: replicas, value: "1"}
      - {name: password, value: hushParameterBelow}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: flux, namespace: shop}
spec:
  chart:
    spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: flux-system, namespace: flux-system}}
  values:
    user: hushFluxAbove
    replicas: 1
    password: hushFluxBelow
