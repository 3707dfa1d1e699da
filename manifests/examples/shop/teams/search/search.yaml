apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: search
  namespace: search
spec:
  replicas: 3
  selector:
    matchLabels: &labels
      app: search
      tier: backend
  strategy:
    canary:
      maxSurge: 1
      maxUnavailable: 0
      steps:
      - setWeight: 33
      - pause: {}
      - analysis:
          templates:
          - templateName: success-rate
            clusterScope: true
          args:
          - {name: service, value: search}
  template:
    metadata:
      labels: *labels
    spec:
      runtimeClassName: gvisor
      serviceAccountName: search
      imagePullSecrets: [{name: registry}]
      dnsConfig: {options: [{name: ndots, value: "2"}]}
      containers:
      - name: search
        image: registry.example.com/search/search:8.15.2
        command: [/bin/search]
        args: [--data=/data, --heap=4g]
        ports: [{containerPort: 9200, name: http}]
        volumeMounts: [{name: data, mountPath: /data}]
      volumes:
      - name: data
        ephemeral:
          volumeClaimTemplate:
            spec: {accessModes: [ReadWriteOnce], storageClassName: fast, resources: {requests: {storage: 50Gi}}}
