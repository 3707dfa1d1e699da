# What releases of Kubernetes change in the generated cases. argo-rollouts.yaml describes the format. The rows up to
# v1.34 were observed. The later ones are written from the release notes and the feature gates.

- id: statefulset-min-ready
  summary: >-
    A StatefulSet now counts a pod as healthy only after minReadySeconds. An update waits for that before it
    replaces the next pod, and a scale-down can remove such a pod first.
  releases: [v1.34.0]
  pull: 130909
  effect: safer
  needs: [StatefulSet, minReadySeconds]
  when: [pods unavailable]
  changes:
  - [StatefulSet, status.updatedReplicas, fewer]
  - [controller, created Pod .*, unset]
  - [Pod, "", unset]

- id: earlier-revision-not-found
  summary: >-
    A StatefulSet that goes back to a revision from before the upgrade gets a new revision, so pods that still have
    that version are replaced.
  releases: [v1.34.0]
  effect: changed
  needs: [StatefulSet]
  moves: [roll back, revert]
  changes:
  - [ControllerRevision, revision, kept]
  - [StatefulSet, status.collisionCount, more]
  with:
  - [StatefulSet, status.updateRevision, .+, .+]

- id: terminating-replicas
  summary: The status of a Deployment and of a ReplicaSet now counts the terminating pods.
  releases: [v1.35.0]
  pull: 133087
  effect: changed
  needs: [Deployment]
  changes:
  - [Deployment|ReplicaSet, status.terminatingReplicas, set]

- id: statefulset-max-unavailable
  summary: A StatefulSet now keeps rollingUpdate.maxUnavailable, and replaces that many pods at once.
  releases: [v1.37.0]
  pull: 139466
  effect: changed
  newField: updateStrategy.rollingUpdate.maxUnavailable
  needs: [StatefulSet, updateStrategy.rollingUpdate.maxUnavailable]
  changes:
  - [StatefulSet, spec.updateStrategy.rollingUpdate.maxUnavailable, unset, "[2-9]"]

- id: statefulset-max-unavailable-default
  summary: The rollingUpdate.maxUnavailable of a StatefulSet now defaults to 1.
  releases: [v1.37.0]
  pull: 139466
  effect: changed
  needs: [StatefulSet]
  changes:
  - [StatefulSet, spec.updateStrategy.rollingUpdate.maxUnavailable, unset, "1"]

- id: on-delete-revision
  summary: With OnDelete, the currentRevision of a StatefulSet now follows once all pods have been replaced.
  releases: [v1.37.0]
  pull: 136833
  effect: changed
  needs: [StatefulSet, updateStrategy.type]
  when: [promoted]
  changes:
  - [StatefulSet, status.currentReplicas, more]
  with:
  - [StatefulSet, status.currentRevision, .+, .+]
