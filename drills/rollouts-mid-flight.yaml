# The controller is replaced while a canary is under way: by the next version, by the one
# before, and by itself, which is a restart and the control.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: rollouts-mid-flight
  summary: what does another controller take over of a canary that scales, pauses, analyses, is aborted or rolled back?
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
  # Killed, not asked to end: among others while it writes a Service over and over.
  - name: upgrade-mid-flight
    label: killed
    params: {from: v1.8.3, to: v1.9.2, how: kill}
    matrix: {when: [scaling, aborting, rolling-back]}
  - name: upgrade-mid-flight
    label: killed by subsets
    params: {from: v1.8.3, to: v1.9.2, how: kill, routing: subsets}
    matrix: {when: [scaling, rolling-back]}
  # In the middle of the pass that writes the weight.
  - name: upgrade-mid-flight
    label: at a write
    params: {from: v1.8.3, to: v1.9.2, at: write, how: kill}
    matrix: {when: [scaling, rolling-back]}
  - name: upgrade-mid-flight
    label: at the write of an abort
    params: {from: v1.8.3, to: v1.9.2, at: write, when: aborting, meanwhile: false}
    matrix: {how: [graceful, kill]}
  # What the update waits for comes only under the other version.
  - name: upgrade-mid-flight
    label: then goes on
    params: {from: v1.8.3, to: v1.9.2, meanwhile: false}
    matrix: {when: [paused, scaling, rolling-back]}
  # The weight goes down with each pod of v1 up to 1.8, by the steps from 1.9 on.
  - name: upgrade-mid-flight
    label: with dynamicStableScale
    params: {when: aborting, meanwhile: false, dynamicStableScale: true, abortScaleDownDelaySeconds: -1, steps: [20, 50, 80, pause forever]}
    matrix:
      from: [v1.8.3, v1.9.2]
      to: [v1.8.3, v1.9.2]
  # The hash of the steps changes on the way back, so that the update begins again.
  - name: upgrade-mid-flight
    label: analysing
    params: {when: analysing, steps: [20, 50, pause forever, 100]}
    matrix:
      from: [v1.8.3, v1.9.2]
      to: [v1.8.3, v1.9.2]
  # Two controllers and one lease: asked to end, and killed.
  - name: upgrade-mid-flight
    label: elected
    params: {from: v1.8.3, to: v1.9.2, when: rolling-back, election: true}
    matrix: {how: [graceful, kill]}
  - name: upgrade-mid-flight
    label: elected 1.9 to 1.10
    params: {from: v1.9.2, to: v1.10.1, when: scaling, election: true}
  gate: {claims: fail, guards: report}
