# The API server deletes a pod with a grace period of 0 in two writes: it marks it, and removes it
# (k8s.io/apiserver/pkg/registry/generic/registry/store.go, Delete, v0.37.2). If the client is
# killed between them the pod stays, marked, until its kubelet removes it. Of ReplicaSets only:
# kwok deletes by name and without a UID, and in a StatefulSet could hit the next pod of that name.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-left-over
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.deletionGracePeriodSeconds == 0'
      operator: 'In'
      values:
      - 'true'
    - key: '.metadata.ownerReferences.[].kind'
      operator: 'In'
      values:
      - 'ReplicaSet'
  # The second write usually comes before this delay ends, and kwok has nothing to do.
  delay:
    durationMilliseconds: 1000
  next:
    delete: true
