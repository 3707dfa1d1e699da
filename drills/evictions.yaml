# The Eviction API and PodDisruptionBudgets: single evictions and node drains.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: evictions
  summary: evictions and node drains with PodDisruptionBudgets
spec:
  cluster: {provider: embedded}
  parallel: 5
  scenarios:
  - {name: eviction, label: defaults}
  - name: eviction
    label: one pod that must be available
    params: {replicas: 1, limit: 1, evictions: 8}
  - name: eviction
    label: one pod without a budget
    params: {replicas: 1, budget: none, evictions: 1, startup: 2s}
  - name: eviction
    label: one pod that may be missing
    params: {replicas: 1, budget: maxUnavailable, limit: 1, evictions: 1, startup: 2s}
  - name: eviction
    label: percent and never replaced
    params: {replicas: 7, budget: maxUnavailable, limit: 30%, evictions: 6, replacement: never}
  - name: eviction
    label: crash loop with IfHealthyBudget
    params: {replicas: 3, unready: 2, unhealthyPodEvictionPolicy: IfHealthyBudget, evictions: 4}
  - name: eviction
    label: crash loop with AlwaysAllow
    params: {replicas: 3, unready: 2, unhealthyPodEvictionPolicy: AlwaysAllow, evictions: 3, replacement: never}
  - name: eviction
    label: one unready among enough
    params: {replicas: 3, unready: 1, evictions: 2, replacement: never}
  - name: eviction
    label: two budgets
    params: {budgets: 2, evictions: 3}
  - name: eviction
    label: drain
    params: {how: drain}
  - name: eviction
    label: drain that never ends
    params: {how: drain, replacement: never}
  - name: eviction
    label: drain without a budget
    params: {how: drain, budget: none, startup: 2s}
  - name: eviction
    label: kubectl's drain of 30 pods
    params: {how: kubectl, replicas: 30, budget: maxUnavailable, limit: 20%}
  - name: eviction
    label: kubectl's drain that never ends
    params: {how: kubectl, replicas: 5, limit: 3, replacement: never}
