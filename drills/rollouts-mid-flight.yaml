# The controller is replaced during a canary update: by the next version, by the previous one, and
# by the same version as a control case.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-mid-flight
  summary: upgrading Argo Rollouts during a canary update
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: upgrade-mid-flight
    label: 1.8 to 1.9
    params: {from: v1.8.3, to: v1.9.2}
    matrix: {when: [paused, scaling, aborting, rolling-back]}
  - name: upgrade-mid-flight
    label: 1.9 to 1.8
    params: {from: v1.9.2, to: v1.8.3}
    matrix: {when: [paused, scaling, rolling-back]}
  - name: upgrade-mid-flight
    label: 1.9 to 1.10
    params: {from: v1.9.2, to: v1.10.1}
    matrix: {when: [paused, scaling, aborting, rolling-back]}
  - name: upgrade-mid-flight
    label: restarted
    params: {from: v1.9.2, to: v1.9.2}
    matrix: {when: [paused, scaling, aborting, rolling-back]}
  # SIGKILL instead of a graceful stop, including while it repeatedly updates a Service.
  - name: upgrade-mid-flight
    label: killed
    params: {from: v1.8.3, to: v1.9.2, how: kill}
    matrix: {when: [scaling, aborting, rolling-back]}
  - name: upgrade-mid-flight
    label: killed by subsets
    params: {from: v1.8.3, to: v1.9.2, how: kill, routing: subsets}
    matrix: {when: [scaling, rolling-back]}
  # During the reconcile that writes the weight.
  - name: upgrade-mid-flight
    label: at a write
    params: {from: v1.8.3, to: v1.9.2, at: write, how: kill}
    matrix: {when: [scaling, rolling-back]}
  - name: upgrade-mid-flight
    label: at the write of an abort
    params: {from: v1.8.3, to: v1.9.2, at: write, when: aborting, meanwhile: false}
    matrix: {how: [graceful, kill]}
  # The event that the update waits for happens only after the replacement.
  - name: upgrade-mid-flight
    label: then goes on
    params: {from: v1.8.3, to: v1.9.2, meanwhile: false}
    matrix: {when: [paused, scaling, rolling-back]}
  # Up to v1.8 the weight drops with each pod of v1. From v1.9 it follows the steps.
  - name: upgrade-mid-flight
    label: with dynamicStableScale
    params: {when: aborting, meanwhile: false, dynamicStableScale: true, abortScaleDownDelaySeconds: -1, steps: [20, 50, 80, pause forever]}
    matrix:
      from: [v1.8.3, v1.9.2]
      to: [v1.8.3, v1.9.2]
  # The downgrade changes the hash of the steps, so the update starts again.
  - name: upgrade-mid-flight
    label: analysing
    params: {when: analysing, steps: [20, 50, pause forever, 100]}
    matrix:
      from: [v1.8.3, v1.9.2]
      to: [v1.8.3, v1.9.2]
  # Two controllers with leader election. The leader is stopped gracefully, or killed.
  - name: upgrade-mid-flight
    label: elected
    params: {from: v1.8.3, to: v1.9.2, when: rolling-back, election: true}
    matrix: {how: [graceful, kill]}
  - name: upgrade-mid-flight
    label: elected 1.9 to 1.10
    params: {from: v1.9.2, to: v1.10.1, when: scaling, election: true}
  gate: {claims: fail, guards: report}
