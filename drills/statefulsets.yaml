# StatefulSet updates with a partition: which ordinals are replaced, in which order, and how many
# are down at once. Also a pod that never becomes ready, which rolling back the template does not
# fix.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: statefulsets
  summary: partitioned and stuck StatefulSet updates
spec:
  cluster: {provider: embedded}
  parallel: 4
  scenarios:
  - {name: statefulset-partition, label: defaults}
  - name: statefulset-partition
    label: Parallel
    params: {policy: Parallel}
  # Without its feature gate (Kubernetes v1.34), maxUnavailable is dropped.
  - name: statefulset-partition
    label: maxUnavailable 2
    params: {maxUnavailable: 2, partition: 1}
  - name: statefulset-partition
    label: Parallel with maxUnavailable 2
    params: {policy: Parallel, maxUnavailable: 2, partition: 1}
  - name: statefulset-partition
    label: maxUnavailable 50 percent and lingering
    params: {maxUnavailable: 50%, replicas: 6, partition: 2, linger: 2s}
  # No pod is replaced, but the controller reports that it observed the template.
  - name: statefulset-partition
    label: a partition above replicas
    params: {partition: 9, thenPartition: -1}
  # Pods that already run v2 are kept.
  - name: statefulset-partition
    label: a partition raised
    params: {partition: 2, thenPartition: 4}
  # The rollback waits for a pod that never becomes ready, until the user deletes it.
  - name: statefulset-partition
    label: stuck
    params: {partition: 0, stuck: 2}
  - name: statefulset-partition
    label: stuck above a partition
    params: {partition: 3, stuck: 3}
  # The rollback recovers without help. The order differs between Kubernetes versions.
  - name: statefulset-partition
    label: stuck and Parallel
    params: {policy: Parallel, partition: 0, stuck: 2}
  - name: statefulset-partition
    label: stuck and Parallel with maxUnavailable 2
    params: {policy: Parallel, partition: 0, stuck: 3, maxUnavailable: 2}
  - name: statefulset-partition
    label: one pod
    params: {replicas: 1, partition: 0, thenPartition: -1}
  - name: statefulset-partition
    label: no pods
    params: {replicas: 0}
