apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: reviews, namespace: argocd}
spec:
  generators:
  - list: {elements: [{region: east}, {region: west}]}
  template:
    metadata: {name: "reviews-{{region}}"}
    spec:
      destination: {namespace: "reviews-{{region}}", server: "https://kubernetes.default.svc"}
      source:
        repoURL: https://example.com/shop/deploy.git
        path: reviews
