# After kustomize/stage/pod/fast/pod-delete.yaml of kwok v0.8.0. Deletes at once, with grace period 0, or after
# what the annotation reckon.dev/linger says ("5s"): a pod that takes its time to terminate. Finalizers of
# others are respected. A pod whose grace period is 0 already is the API server's to delete: see pod-left-over.yaml.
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
