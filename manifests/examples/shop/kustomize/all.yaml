apiVersion: v1
kind: Namespace
metadata:
  labels:
    istio-injection: enabled
  name: catalog
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/part-of: catalog
  name: catalog-api
  namespace: catalog
---
apiVersion: v1
data:
  FEATURE_FLAGS: search,reviews
kind: ConfigMap
metadata:
  name: catalog-env-8k5t2m9hdb
  namespace: catalog
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/part-of: catalog
  name: catalog-api
  namespace: catalog
spec:
  ports:
  - name: http
    port: 8080
  selector:
    app: catalog-api
    app.kubernetes.io/part-of: catalog
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/part-of: catalog
  name: catalog-worker-metrics
  namespace: catalog
spec:
  clusterIP: None
  ports:
  - name: metrics
    port: 9102
  selector:
    app: catalog-worker
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/part-of: catalog
  name: catalog-worker
  namespace: catalog
spec:
  replicas: 0
  selector:
    matchLabels:
      app: catalog-worker
  template:
    metadata:
      labels:
        app: catalog-worker
        app.kubernetes.io/part-of: catalog
    spec:
      containers:
      - envFrom:
        - configMapRef:
            name: catalog-env-8k5t2m9hdb
        image: registry.example.com/catalog/worker@sha256:2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae
        name: worker
        ports:
        - containerPort: 9102
          name: metrics
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  labels:
    app.kubernetes.io/part-of: catalog
  name: catalog-api
  namespace: catalog
spec:
  minReadySeconds: 1
  replicas: 4
  selector:
    matchLabels:
      app: catalog-api
      app.kubernetes.io/part-of: catalog
  strategy:
    canary:
      antiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution: {}
      maxSurge: 25%
      maxUnavailable: 0
      steps:
      - setWeight: 25
      - pause: {}
      - setWeight: 75
      - pause:
          duration: 10m
  template:
    metadata:
      labels:
        app: catalog-api
        app.kubernetes.io/part-of: catalog
    spec:
      containers:
      - env:
        - name: JAVA_TOOL_OPTIONS
          value: -XX:MaxRAMPercentage=75
        envFrom:
        - configMapRef:
            name: catalog-env-8k5t2m9hdb
        image: registry.example.com/catalog/api:1.42.0
        lifecycle:
          preStop:
            exec:
              command:
              - /bin/sh
              - -c
              - sleep 10
        name: api
        ports:
        - containerPort: 8080
          name: http
        startupProbe:
          failureThreshold: 30
          httpGet:
            path: /healthz
            port: http
      - image: registry.example.com/tools/log-shipper:9
        name: log-shipper
        volumeMounts:
        - mountPath: /var/log/app
          name: logs
      serviceAccountName: catalog-api
      volumes:
      - emptyDir: {}
        name: logs
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  labels:
    app.kubernetes.io/part-of: catalog
  name: catalog-worker
  namespace: catalog
spec:
  replicas: 2
  strategy:
    canary:
      maxSurge: 1
      maxUnavailable: 0
  workloadRef:
    apiVersion: apps/v1
    kind: Deployment
    name: catalog-worker
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: catalog-api
  namespace: catalog
spec:
  maxReplicas: 20
  metrics:
  - resource:
      name: memory
      target:
        averageUtilization: 80
        type: Utilization
    type: Resource
  minReplicas: 4
  scaleTargetRef:
    apiVersion: argoproj.io/v1alpha1
    kind: Rollout
    name: catalog-api
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: catalog-api
  namespace: catalog
spec:
  minAvailable: 50%
  selector:
    matchLabels:
      app: catalog-api
