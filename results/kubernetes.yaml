# Configuration of results/kubernetes.md, which `make track-record` generates.
# The format is the same as in catalogue.yaml.
component: kubernetes
kubernetes: [v1.34.2, v1.37.2]
drills: [single-replica-restart, evictions, revisions, statefulsets, autoscaled-update, deployments]
tells:
  single-replica-restart: [floor, outage, ceiling]
  eviction: [answers, left-on-node, outage]
  revisions: [answer, revisions, order, stray-adopted]
  statefulset-partition: [order, least-ready, staged-completed, rollback-pod]
  autoscaled-update: [replicas, floor, ceiling]
  stalled-update: [stalled-v1, stalled-v2, deadline]
  rolling-update: [sizes-v1, sizes-v2, floor, ceiling]
  scaling: [sizes]
situations: []
