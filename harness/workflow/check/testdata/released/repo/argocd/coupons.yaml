apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: coupons, namespace: argocd}
spec:
  destination: {namespace: coupons, server: "https://kubernetes.default.svc"}
  source:
    repoURL: https://example.com/shop/deploy.git
    path: coupons
