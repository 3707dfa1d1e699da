apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: "{{ .Release.Name }}-web"}
spec:
  replicas: 3
