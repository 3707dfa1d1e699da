apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: catalog, namespace: argocd}
spec:
  project: default
  source: {repoURL: "https://git.example.com/shop.git", path: charts/catalog, helm: {valueFiles: [values-prod.yaml]}}
  destination: {name: in-cluster, namespace: shop}
  syncPolicy: {automated: {selfHeal: true}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: mailer, namespace: argocd}
spec:
  project: default
  source: {repoURL: "https://git.example.com/shop.git", path: apps/mailer}
  destination: {name: in-cluster, namespace: shop}
  syncPolicy: {automated: {selfHeal: true}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: redis, namespace: argocd}
spec:
  project: default
  source: {repoURL: "https://git.example.com/shop.git", path: apps/redis}
  destination: {name: in-cluster, namespace: shop}
  syncPolicy: {automated: {selfHeal: true}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: platform, namespace: argocd}
spec:
  project: default
  source: {repoURL: "https://git.example.com/shop.git", path: platform}
  destination: {name: in-cluster, namespace: shop}
  syncPolicy: {}
---
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: checkout, namespace: argocd}
spec:
  goTemplate: true
  generators:
  - list: {elements: [{env: prod, namespace: shop}, {env: staging, namespace: shop-staging}]}
  template:
    metadata: {name: "checkout-{{.env}}"}
    spec:
      project: default
      source: {repoURL: "https://git.example.com/shop.git", path: "apps/checkout/overlays/{{.env}}"}
      destination: {name: in-cluster, namespace: "{{.namespace}}"}
      syncPolicy: {automated: {selfHeal: true}}
