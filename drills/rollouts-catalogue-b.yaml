# Blue-green Rollouts, canaries that are superseded or edited midway, and their routes, on one
# release of each group of versions that behaves differently. Numbers in labels are issues of
# argoproj/argo-rollouts.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-catalogue-b
  summary: blue-green Rollouts, superseded canaries and managed routes
spec:
  cluster: {provider: embedded}
  releases: {argo-rollouts: [v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1]}
  scenarios:
  # A preview with one pod and manual promotion.
  - name: blue-green
    label: approved
  # A manual promotion restarts the wait.
  - name: blue-green
    label: promoted before its seconds
    params: {approval: seconds, promoteEarly: true, previewReplicaCount: 0}
  - name: blue-green
    label: aborted
    params: {course: abort}
  # Up to v1.9 a retry inside the delay needs no approval.
  - name: blue-green
    label: retried
    params: {course: retry, previewReplicaCount: 0}
  # The second version is scaled up to all replicas before it is removed.
  - name: blue-green
    label: superseded
    params: {course: superseded}
  # The third version needs no approval.
  - name: blue-green
    label: superseded after its approval
    params: {course: superseded-approved, scaleDownDelaySeconds: 24}
  # Up to v1.9 the update never finishes.
  - name: blue-green
    label: "3304"
    params: {course: rollback, rollbackWindow: 3, previewReplicaCount: 0, scaleDownDelaySeconds: 2}
  - name: blue-green
    label: 3304 with promote --full
    params: {course: rollback, rollbackWindow: 3, previewReplicaCount: 0, promoteFull: true, scaleDownDelaySeconds: 2}
  - name: blue-green
    label: rolled back early
    params: {course: rollback-early, previewReplicaCount: 0}
  # With a preview of one pod, the remaining pods are scaled down to one.
  - name: blue-green
    label: rolled back early to a preview
    params: {course: rollback-early}
  - name: blue-green
    label: rolled back early with a pod missing
    params: {course: rollback-early, previewReplicaCount: 0, missingPods: 1}
  # Up to v1.9, rolling forward again needs no approval.
  - name: blue-green
    label: forward again
    params: {course: forward-again, previewReplicaCount: 0}
  # The active ReplicaSet is resized at once, the preview is not.
  - name: blue-green
    label: "4552"
    params: {course: scaled, scaleDownDelaySeconds: 2}

  # A third version while the second is paused. With subsets, this is #4775 and #4534.
  - name: canary-superseded
    label: third
    matrix: {routing: [services, subsets]}
  # With one pod of the stable version missing: #4390.
  - name: canary-superseded
    label: third with a stable pod missing
    params: {missingPods: 1}
    matrix: {routing: [services, subsets]}
  - name: canary-superseded
    label: "3372"
    params: {dynamicStableScale: true, replicas: 4, steps: [75, pause forever, 100]}
  - name: canary-superseded
    label: back to the first
    params: {course: back-to-first, missingPods: 2}
    matrix: {routing: [services, subsets]}
  # The stable version has lost most of its pods by then.
  - name: canary-superseded
    label: "3020"
    params: {course: back-to-first, dynamicStableScale: true, steps: [80, pause forever, 100]}
  # The second version was promoted. Roll back to the first while the third is paused.
  - name: canary-superseded
    label: "4612"
    params: {course: back-to-older, rollbackWindow: 3, routing: subsets, steps: [10, pause forever, 70]}
  # One ReplicaSet lies in between, so the target is outside a rollbackWindow of 1.
  - name: canary-superseded
    label: the first after the third
    params: {course: third-then-first}
    matrix: {rollbackWindow: [1, 2]}
  # The second version was never promoted. Inside the window, it skips its steps.
  - name: canary-superseded
    label: the second after the third
    params: {course: third-then-second}
    matrix: {rollbackWindow: [0, 3]}
  - name: canary-superseded
    label: degraded from the beginning
    params: {course: degraded, missingPods: 6}
    matrix: {routing: [services, subsets]}

  - name: canary-steps-edited
    label: a smaller weight
    matrix: {routing: [services, subsets]}
  - name: canary-steps-edited
    label: a larger weight
    params: {newSteps: [80, pause forever, 100]}
  - name: canary-steps-edited
    label: longer
    params: {newSteps: [50, pause forever, 70, pause forever, 100]}
  - name: canary-steps-edited
    label: none
    params: {newSteps: []}
  - name: canary-steps-edited
    label: replicas
    params: {edit: replicas}
    matrix: {newReplicas: [4, 16]}
  - name: canary-steps-edited
    label: no replicas
    params: {edit: replicas, newReplicas: 0, scaleBack: true}

  # A VirtualService with one route that has a name, and a Rollout that lists none.
  - name: canary-routing
    label: "4055"
    params: {routes: omitted}
  # If it also has a managed route, no controller version patches it.
  - name: canary-routing
    label: 4055 with a managed route
    params: {routes: omitted, header: scaled}
  - name: canary-routing
    label: two VirtualServices and an edit
    params: {virtualServices: 2, course: edited}
  # A managed route that lasts until promotion, is the first step, or is removed by a step.
  - name: canary-routing
    label: managed route
    matrix: {header: [first, scaled, removed]}
  # The canary briefly loses its pods, which removes the route permanently.
  - name: canary-routing
    label: "4716"
    params: {header: scaled, course: canary-lost}
  # A third version arrives while the second one's managed route exists.
  - name: canary-routing
    label: "3617"
    params: {header: scaled, course: third}
  # With one stable pod missing, the step completes without creating its route.
  - name: canary-routing
    label: "4561"
    params: {header: scaled, course: degraded}
