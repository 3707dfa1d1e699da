# Based on kustomize/stage/pod/fast/pod-delete.yaml of kwok v0.8.0. Deletes a pod immediately, or
# after the delay in the annotation reckon.dev/linger ("5s"). Finalizers are respected. The API
# server deletes pods whose grace period is already 0; see pod-left-over.yaml.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-delete
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.deletionTimestamp'
      operator: 'Exists'
    - key: '.metadata.deletionGracePeriodSeconds > 0'
      operator: 'In'
      values:
      - 'true'
  delay:
    durationMilliseconds: 0
    durationFrom:
      expressionFrom: '.metadata.annotations["reckon.dev/linger"]'
  next:
    delete: true
