---
# Source: payments/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: payments-active
  namespace: shop
spec:
  selector: {app: payments}
  ports: [{name: grpc, port: 9000, targetPort: 9000}]
---
# Source: payments/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: payments-preview
  namespace: shop
spec:
  selector: {app: payments}
  ports: [{name: grpc, port: 9000, targetPort: 9000}]
---
# Source: payments/templates/rollout.yaml
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: payments
  namespace: shop
spec:
  replicas: 2
  selector: {matchLabels: {app: payments}}
  strategy:
    blueGreen:
      activeService: payments-active
      previewService: payments-preview
      autoPromotionEnabled: false
      scaleDownDelaySeconds: 5
      antiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
          weight: 1
  template:
    metadata:
      labels: {app: payments}
      annotations:
        vault.hashicorp.com/agent-inject: "true"
        vault.hashicorp.com/role: payments
    spec:
      priorityClassName: business-critical
      terminationGracePeriodSeconds: 60
      nodeSelector: {workload: payments}
      tolerations:
        - {key: workload, operator: Equal, value: payments, effect: NoSchedule}
      initContainers:
        - name: wait-for-db
          image: registry.example.com/tools/wait:2
          args: ["--host", "$(DB_HOST)", "--timeout", "60s"]
          env: [{name: DB_HOST, value: db.shop.svc}]
      containers:
        - name: payments
          image: registry.example.com/shop/payments:2024.11.3
          ports: [{containerPort: 9000}]
          env:
            - name: DB_PASSWORD
              valueFrom: {secretKeyRef: {name: payments-db, key: password}}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          readinessProbe: {grpc: {port: 9000}, periodSeconds: 5}
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
          volumeMounts: [{name: tmp, mountPath: /tmp}, {name: certs, mountPath: /certs, readOnly: true}]
      volumes:
        - {name: tmp, emptyDir: {medium: Memory}}
        - {name: certs, secret: {secretName: payments-certs}}
---
# Source: payments/templates/priorityclass.yaml
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: business-critical
value: 1000000
preemptionPolicy: Never
description: never waits behind batch jobs
