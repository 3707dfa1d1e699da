# A fleet that lies still while the Argo Rollouts controller is replaced by another
# version of it, and by the first one again. --set fleet=DIR takes manifests of your
# own in place of the generated fleet.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-noop
  summary: which Rollouts does a change of the controller's version touch? v1.8.3, v1.9.2 and v1.10.1, up, down and back
spec:
  cluster: {provider: embedded, nodes: 8}
  scenarios:
  - name: upgrade-noop
    label: "1.8 to 1.9 and back"
    params: {from: v1.8.3, to: v1.9.2, back: true}
    guards: {disturbed: 0, lost-fields: 0}
  - name: upgrade-noop
    label: "1.9 to 1.10"
    params: {from: v1.9.2, to: v1.10.1}
    guards: {disturbed: 0, lost-fields: 0}
  - name: upgrade-noop
    label: "1.9 to 1.8"
    params: {from: v1.9.2, to: v1.8.3}
    guards: {disturbed: 0, lost-fields: 0}
  gate: {claims: fail, guards: report}
