# What the generated cases of the Kubernetes gate are made of. argo-rollouts.yaml describes the format. The first
# feature also gives the kind of the workload.

caseDuration: 4s
defaultBudget: 2m
neverExercised:
- controllers other than those of Deployments, ReplicaSets, StatefulSets and PodDisruptionBudgets
- pods that fail
- events
- API faults (see --chaos)

anchors:
- &budget {kind: PodDisruptionBudget, metadata: {name: app}}
- &selected {selector: {matchLabels: {app: app}}}
- &claim {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Gi}}}}
- &pod
  metadata: {labels: {app: app, reckon.dev/version: v0}}
  spec: &podSpec
    nodeName: reckon-node-0
    readinessGates: [{conditionType: reckon.dev/ready}]
    containers: [{name: app, image: app}]

features:
- name: workload
  options:
  - {name: Deployment, weight: 5, kind: Deployment, gives: [deployment, rolling]}
  - {name: Deployment with Recreate, weight: 2, kind: Deployment, gives: [deployment], spec: {strategy: {type: Recreate}}}
  - {name: StatefulSet, weight: 3, kind: StatefulSet, gives: [stateful, ordered]}
  - {name: parallel StatefulSet, weight: 2, kind: StatefulSet, gives: [stateful, ordered], spec: {podManagementPolicy: Parallel}}
  - {name: StatefulSet with OnDelete, kind: StatefulSet, gives: [stateful, onDelete], spec: {updateStrategy: {type: OnDelete}}}
- name: replicas
  options:
  - {name: omitted, spec: {replicas: null}}
  - {name: "2", weight: 2, spec: {replicas: 2}}
  - {name: "3", weight: 4, spec: {replicas: 3}}
  - {name: "5", weight: 2, needs: [deployment], spec: {replicas: 5}}
- name: surge
  needs: [rolling]
  unset: 1
  options:
  - {name: none, spec: {strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}}}
  - {name: "none and 10 %", spec: {strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 10%}}}}
  - {name: only, spec: {strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}}}
  - {name: percentages, spec: {strategy: {rollingUpdate: {maxSurge: 50%, maxUnavailable: 50%}}}}
  - {name: all at once, spec: {strategy: {rollingUpdate: {maxSurge: 100%, maxUnavailable: 9}}}}
- name: rolling update
  needs: [ordered]
  unset: 2
  options:
  - name: partition
    weight: 2
    spec: {updateStrategy: {rollingUpdate: {partition: 1}}}
    edit: {spec: {updateStrategy: {rollingUpdate: {partition: 0}}}}
    when: idle
  - name: partition above the replicas
    temporary: {spec: {updateStrategy: {rollingUpdate: {partition: 9}}}}
    moves: [evict 1, proceed]
  - {name: maxUnavailable, spec: {updateStrategy: {rollingUpdate: {maxUnavailable: 2}}}}
- name: deletion
  needs: [onDelete]
  options:
  - {name: one pod, moves: [evict 1 stable, proceed, evict 1 stable]}
- name: ordinals
  needs: [stateful]
  unset: 2
  options:
  - {name: from 3, spec: {ordinals: {start: 3}}}
  - {name: moved, edit: {spec: {ordinals: {start: 1}}}}
- name: claims
  needs: [stateful]
  unset: 1
  options:
  - {name: retained, spec: {volumeClaimTemplates: [*claim]}}
  - name: deleted with the set
    spec: {volumeClaimTemplates: [*claim], persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}}
    temporary: {spec: {persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain}}}
  - name: deleted on scale-down
    spec: {volumeClaimTemplates: [*claim], persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}
    moves: [scale 1, ready all, scale 3]
  - name: deleted later
    spec: {volumeClaimTemplates: [*claim]}
    edit: {spec: {persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}}}
    moves: [scale 1, ready all, scale 2]
- name: minReadySeconds
  unset: 4
  options:
  - {name: 1 h, gives: [minReady], spec: {minReadySeconds: 3600}}
  - {name: 1 s, needs: [stateful], spec: {minReadySeconds: 1}} # the controller must wake up for it
- name: termination
  needs: ["!rolling"] # a rolling update does not wait for it
  unset: 2
  options:
  - {name: 1 s, spec: {template: {metadata: {annotations: {reckon.dev/linger: 1s}}}}}
- name: progressDeadline
  needs: [deployment, "!minReady"]
  unset: 1
  options:
  - {name: default, spec: {progressDeadlineSeconds: null}, moves: [wait 1h]}
  - {name: 1 h, spec: {progressDeadlineSeconds: 3600}, moves: [wait 1h, proceed, pause, wait 2h, resume]}
  - {name: 2 h, spec: {progressDeadlineSeconds: 7200}, moves: [wait 1h, proceed, wait 1h, wait 1h]}
- name: revisionHistoryLimit
  unset: 2
  options:
  - {name: "0", spec: {revisionHistoryLimit: 0}}
  - {name: "1", spec: {revisionHistoryLimit: 1}}
- name: metadata
  unset: 1
  options:
  - {name: annotations, metadata: {labels: {team: shop}, annotations: {kubernetes.io/change-cause: release}}}
- name: disruption budget
  unset: 3
  options:
  - {name: minAvailable, gives: [budget], objects: [{<<: *budget, spec: {<<: *selected, minAvailable: 1}}]}
  - {name: minAvailable in percent, gives: [budget], objects: [{<<: *budget, spec: {<<: *selected, minAvailable: 50%}}]}
  - {name: maxUnavailable, gives: [budget], objects: [{<<: *budget, spec: {<<: *selected, maxUnavailable: 1}}]}
  - name: maxUnavailable in percent
    gives: [budget]
    objects: [{<<: *budget, spec: {<<: *selected, maxUnavailable: 40%, unhealthyPodEvictionPolicy: AlwaysAllow}}]
  - {name: of all pods, gives: [budget], objects: [{<<: *budget, spec: {selector: {}, maxUnavailable: 0}}]}
- name: eviction
  needs: [budget]
  options:
  - {name: all pods, weight: 2, moves: [evict 100%]}
  - {name: with a lost pod, weight: 2, moves: [lose 1 stable, evict 2]}
  - {name: another budget, temporary: {objects: [{<<: *budget, spec: {minAvailable: null, maxUnavailable: 2}}]}, moves: [evict 2]}
  - {name: no pods, temporary: {objects: [{<<: *budget, spec: {selector: {matchLabels: {app: other}}}}]}}
  - {name: new budget, moves: [delete PodDisruptionBudget/app, evict 1, revert]}
- name: neighbor
  unset: 3
  options:
  - {name: pod without an owner, needs: [budget], objects: [{kind: Pod, metadata: {name: bare, labels: {app: app}}, spec: *podSpec}]}
  - name: ReplicaSet without an owner
    needs: [budget]
    objects:
    - kind: ReplicaSet
      metadata: {name: bare, labels: {app: bare}}
      spec: &earlier {replicas: 1, selector: {matchLabels: {app: app, reckon.dev/version: v0}}, template: *pod}
  - name: ReplicaSet to adopt
    needs: [deployment]
    objects:
    - kind: ReplicaSet
      metadata: {name: earlier, labels: {app: app}}
      spec: *earlier
- name: move
  pick: 3
  options:
  - {name: go back, weight: 3, moves: [roll back]}
  - {name: third version, weight: 3, moves: [update]}
  - {name: scale up, weight: 3, moves: [scale 200%, proceed, scale 3]}
  - {name: scale down, weight: 2, moves: [scale 1, proceed, scale 3]}
  - {name: scale to 0 and back, moves: [scale 0, scale 2]}
  - {name: pause, weight: 3, needs: [deployment], moves: [pause, proceed, scale 4, update, scale 2, resume]}
  - {name: lose old pods, weight: 3, moves: [lose 1 stable, proceed, proceed, regain stable]}
  - {name: lose new pods, weight: 2, moves: [proceed, lose 100% canary, proceed, regain canary]}
  - {name: evict, moves: [evict 1]}
  - {name: restart pods, moves: [restart pods]}
  - {name: annotate, edit: {metadata: {annotations: {example.com/note: later}}}}
  - {name: edit minReadySeconds, weight: 3, needs: [minReady], edit: {spec: {minReadySeconds: 0}}}
  - {name: switch to Recreate, needs: [rolling], temporary: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}, moves: [proceed]}
  - {name: drop the ReplicaSet, needs: [deployment], moves: [drop replicaset]}
  - {name: orphan and adopt, moves: [orphan, revert]}
- name: afterwards
  options:
  - {name: rollback, weight: 2, when: idle, moves: [roll back]}
  - {name: rollback by two versions, weight: 2, when: idle, moves: [update, ready all, roll back to 1]}
  - {name: scale, when: idle, moves: [scale 4, ready all, lose 1 stable, scale 1, regain stable]}
  - {name: paused update, needs: [deployment], when: idle, moves: [pause, update, scale 4, resume]}
  - name: deprecated rollback
    needs: [deployment]
    when: idle
    edit: {metadata: {annotations: {deprecated.deployment.rollback.to: "0"}}}
- name: end
  unset: 2
  options:
  - {name: delete the Deployment, needs: [deployment], when: last, moves: [delete Deployment/app]}
  - {name: delete the StatefulSet, needs: [stateful], when: last, moves: [delete StatefulSet/app]}
