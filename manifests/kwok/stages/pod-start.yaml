# A scheduled pod runs at once. kwok watches pods with a node name only. A pod with the annotation
# reckon.dev/check-start first waits until the run has admitted it (harness/scenario/driver/kubelet.go).
#
# After kustomize/stage/pod/fast/pod-ready.yaml of kwok v0.8.0, which makes every
# pod Ready and sets every readiness gate True. Here the gate reckon.dev/ready
# belongs to the drill: this stage reads it and never writes it. A pod that has
# the gate is Ready only if the condition is True already; a pod without it is
# Ready at once.
#
# type: strategic merges status.conditions by their type, so that PodScheduled
# and the gate's condition stay. Containers statuses are one atomic list.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-start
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
      - 'Pending'
    - key: '.metadata.annotations["reckon.dev/check-start"] == null or any(.status.conditions[]?; .type == "reckon.dev/admitted" and .status == "True")'
      operator: 'In'
      values:
      - 'true'
  next:
    patches:
    - subresource: status
      root: status
      type: strategic
      template: |
        {{ $now := Now }}
        {{ $ready := true }}
        {{ range .spec.readinessGates }}
        {{ if eq .conditionType "reckon.dev/ready" }}{{ $ready = false }}{{ end }}
        {{ end }}
        {{ range .status.conditions }}
        {{ if and (eq .type "reckon.dev/ready") (eq .status "True") }}{{ $ready = true }}{{ end }}
        {{ end }}

        conditions:
        - lastTransitionTime: {{ $now | Quote }}
          status: "True"
          type: PodReadyToStartContainers
        - lastTransitionTime: {{ $now | Quote }}
          status: "True"
          type: Initialized
        {{ if $ready }}
        - lastTransitionTime: {{ $now | Quote }}
          status: "True"
          type: Ready
        - lastTransitionTime: {{ $now | Quote }}
          status: "True"
          type: ContainersReady
        {{ else }}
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
        {{ end }}
        {{ range .spec.readinessGates }}
        {{ if ne .conditionType "reckon.dev/ready" }}
        - lastTransitionTime: {{ $now | Quote }}
          status: "True"
          type: {{ .conditionType | Quote }}
        {{ end }}
        {{ end }}

        containerStatuses:
        {{ range .spec.containers }}
        - image: {{ .image | Quote }}
          imageID: ""
          name: {{ .name | Quote }}
          ready: {{ $ready }}
          restartCount: 0
          started: true
          state:
            running:
              startedAt: {{ $now | Quote }}
        {{ end }}

        {{ with .spec.initContainers }}
        initContainerStatuses:
        {{ range . }}
        - image: {{ .image | Quote }}
          imageID: ""
          name: {{ .name | Quote }}
          ready: true
          restartCount: 0
          {{ if eq .restartPolicy "Always" }}
          started: true
          state:
            running:
              startedAt: {{ $now | Quote }}
          {{ else }}
          started: false
          state:
            terminated:
              exitCode: 0
              finishedAt: {{ $now | Quote }}
              reason: Completed
              startedAt: {{ $now | Quote }}
          {{ end }}
        {{ end }}
        {{ end }}

        {{ $hostIPs := NodeIPsWith .spec.nodeName }}
        {{ with $hostIPs }}
        hostIP: {{ index . 0 | Quote }}
        hostIPs:
        {{ range . }}
        - ip: {{ . | Quote }}
        {{ end }}
        {{ end }}
        {{ $podIPs := PodIPsWith .spec.nodeName ( or .spec.hostNetwork false ) ( or .metadata.uid "" ) ( or .metadata.name "" ) ( or .metadata.namespace "" ) }}
        {{ with $podIPs }}
        podIP: {{ index . 0 | Quote }}
        podIPs:
        {{ range . }}
        - ip: {{ . | Quote }}
        {{ end }}
        {{ end }}
        phase: Running
        startTime: {{ $now | Quote }}
