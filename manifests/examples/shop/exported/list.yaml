apiVersion: v1
items:
- apiVersion: argoproj.io/v1alpha1
  kind: Rollout
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion":"argoproj.io/v1alpha1","kind":"Rollout"}'
      rollout.argoproj.io/revision: "17"
    creationTimestamp: "2024-03-01T09:30:00Z"
    generation: 42
    name: ledger
    namespace: finance
    resourceVersion: "998877"
    uid: 0b9d7f7e-6c1c-4f53-9a52-0f3b4d1c9a11
  spec:
    replicas: 3
    selector:
      matchLabels:
        app: ledger
    strategy:
      canary:
        maxSurge: 1
        maxUnavailable: 0
        steps:
        - setWeight: 34
        - pause: {}
        - analysis:
            analysisRunMetadata: {}
            templates:
            - templateName: balance
    template:
      metadata:
        creationTimestamp: null
        labels:
          app: ledger
      spec:
        containers:
        - image: registry.example.com/finance/ledger:77
          imagePullPolicy: IfNotPresent
          name: ledger
          resources: {}
  status:
    phase: Healthy
    stableRS: 6d4b75cb6d
- apiVersion: argoproj.io/v1alpha1
  kind: AnalysisTemplate
  metadata:
    name: balance
    namespace: finance
  spec:
    metrics:
    - name: balance
      provider:
        web:
          jsonPath: '{$.balanced}'
          url: http://ledger.finance/internal/balance
      successCondition: result == true
- apiVersion: v1
  kind: Service
  metadata:
    name: ledger
    namespace: finance
  spec:
    clusterIPs: null
    ports:
    - port: 443
      targetPort: 8443
    selector:
      app: ledger
kind: List
metadata:
  resourceVersion: ""
