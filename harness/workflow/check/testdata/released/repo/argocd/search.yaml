apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: search, namespace: argocd}
spec:
  destination: {namespace: search, server: "https://kubernetes.default.svc"}
  source:
    repoURL: https://example.com/shop/deploy.git
    path: search
