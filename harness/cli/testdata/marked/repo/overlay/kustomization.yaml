namespace: shop
resources: [cart.yaml]
configMapGenerator:
- name: cart
  literals: [URL=hushConfigMapGenerator]
replicas:
- {name: cart, count: 1}
secretGenerator:
- name: cart
  literals:
  - PASSWORD=hushSecretGenerator
patches:
- target: {kind: Deployment}
  patch: |
    - {op: add, path: /spec/template/spec/containers/0/args, value: [hushJSONPatch]}
