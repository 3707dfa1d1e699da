apiVersion: v1
kind: ServiceAccount
metadata:
  name: reckon
  namespace: shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: reckon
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
  name: reckon:serviceaccount:shop:reckon
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: reckon
subjects:
- kind: ServiceAccount
  name: reckon
  namespace: shop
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
  name: reckon:serviceaccount:shop:reckon
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: reckon-cluster-identity
subjects:
- kind: ServiceAccount
  name: reckon
  namespace: shop
