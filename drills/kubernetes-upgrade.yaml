# Upgrades the control plane while the workloads are idle. Use --set fleet=DIR to test your own
# manifests instead of the generated workloads.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: kubernetes-upgrade
  summary: which workloads a Kubernetes upgrade restarts
spec:
  cluster: {provider: embedded, nodes: 6}
  scenarios:
  - name: kubernetes-upgrade
    label: "1.33.4 to 1.34.0"
    params: {from: v1.33.4, to: v1.34.0}
    guards: {disturbed: 0}
  - name: kubernetes-upgrade
    label: "1.33.4 to 1.34.3"
    params: {from: v1.33.4, to: v1.34.3}
    guards: {disturbed: 0}
  - name: kubernetes-upgrade
    label: "1.31 to 1.34 one by one"
    params: {from: v1.31.4, through: [v1.32.3, v1.33.4], to: v1.34.3, copies: 20}
    guards: {disturbed: 0}
  gate: {claims: fail, guards: report}
