apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: reckon:user:https:~2F~2Fissuer.example~2F~23jane
  namespace: shop
rules:
- apiGroups:
  - apps
  resources:
  - replicasets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - argoproj.io
  resources:
  - rollouts
  - analysisruns
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - argoproj.io
  resourceNames:
  - checkout
  resources:
  - rollouts/status
  verbs:
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: reckon:user:https:~2F~2Fissuer.example~2F~23jane
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: reckon:user:https:~2F~2Fissuer.example~2F~23jane
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: https://issuer.example/#jane
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: reckon-cluster-identity
rules:
- apiGroups:
  - ""
  resourceNames:
  - kube-system
  resources:
  - namespaces
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: reckon:user:https:~2F~2Fissuer.example~2F~23jane
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: reckon-cluster-identity
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: https://issuer.example/#jane
