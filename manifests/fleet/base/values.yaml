# Defaults for all services.
replicas: 2
autoscaling: {} # {min: 2, max: 20}
rollbackWindow:
  revisions: 3
canary:
  minPodsPerReplicaSet: 2
  steps:
  - setWeight: 5
  - pause: {duration: 10s}
  - setWeight: 100
