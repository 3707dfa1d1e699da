apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: orders, namespace: shop}
spec: {template: {spec: {containers: [{name: app, image: "registry.example/orders:2", resources: {limits: {memory: 1Gi}}}]}}}
