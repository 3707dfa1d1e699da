apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: basket, namespace: argocd}
spec:
  destination: {namespace: basket, server: "https://kubernetes.default.svc"}
  source:
    repoURL: https://example.com/shop/deploy.git
    path: charts/basket
