# Replaces the Argo Rollouts controller with another version, and then restores the first one, while
# all Rollouts are idle. Use --set fleet=DIR to test your own manifests instead of the generated
# Rollouts.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-noop
  summary: which idle Rollouts a controller upgrade changes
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
