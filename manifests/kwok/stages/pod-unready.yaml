# Makes a Ready pod unready once its condition reckon.dev/ready is no longer True. Like a
# failing readiness probe, it also clears ContainersReady and the ready field of each
# container.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-unready
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.deletionTimestamp'
      operator: 'DoesNotExist'
    - key: '.status.phase'
      operator: 'In'
      values:
      - 'Running'
    - key: '.spec.readinessGates.[] | select( .conditionType == "reckon.dev/ready" ) | .conditionType'
      operator: 'Exists'
    - key: '.status.conditions.[] | select( .type == "reckon.dev/ready" ) | .status'
      operator: 'NotIn'
      values:
      - 'True'
    - key: '.status.conditions.[] | select( .type == "Ready" ) | .status'
      operator: 'In'
      values:
      - 'True'
  next:
    patches:
    - subresource: status
      root: status
      type: strategic
      template: |
        {{ $now := Now }}
        {{ $started := or .status.startTime $now }}

        conditions:
        - lastTransitionTime: {{ $now | Quote }}
          message: 'containers with unready status: [{{ range .spec.containers }} {{ .name }} {{ end }}]'
          reason: ContainersNotReady
          status: "False"
          type: Ready
        - lastTransitionTime: {{ $now | Quote }}
          message: 'containers with unready status: [{{ range .spec.containers }} {{ .name }} {{ end }}]'
          reason: ContainersNotReady
          status: "False"
          type: ContainersReady

        containerStatuses:
        {{ range .spec.containers }}
        - image: {{ .image | Quote }}
          imageID: ""
          name: {{ .name | Quote }}
          ready: false
          restartCount: 0
          started: true
          state:
            running:
              startedAt: {{ $started | Quote }}
        {{ end }}
