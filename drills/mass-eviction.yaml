# A node pool is replaced during a canary: half of the stable pods are evicted, as far as their
# PodDisruptionBudget allows, and istiod with them. The update moves on while istiod is away.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: mass-eviction
  summary: evicting an application's pods and istiod during a canary
spec:
  scenarios:
  - name: rollout
    params:
      rollout: ../manifests/examples/catalog.yaml
      script:
      - update                          # pauses at 25 %
      - evict 50% stable
      - evict 80% istiod at once
      - promote at once                 # to 50 %
      - promote
