# Makes a pod Ready once the drill has set its condition reckon.dev/ready to True. The selector
# must not overlap with that of pod-unready, because kwok picks one of several matching stages at
# random.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-ready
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
      operator: 'In'
      values:
      - 'True'
    - key: '.status.conditions.[] | select( .type == "Ready" ) | .status'
      operator: 'NotIn'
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
          message: null
          reason: null
          status: "True"
          type: Ready
        - lastTransitionTime: {{ $now | Quote }}
          message: null
          reason: null
          status: "True"
          type: ContainersReady

        containerStatuses:
        {{ range .spec.containers }}
        - image: {{ .image | Quote }}
          imageID: ""
          name: {{ .name | Quote }}
          ready: true
          restartCount: 0
          started: true
          state:
            running:
              startedAt: {{ $started | Quote }}
        {{ end }}
