# A pod spec with fields that the API server defaults, converts or sorts.
serviceAccountName: shop
priorityClassName: shop-critical
terminationGracePeriodSeconds: 45
securityContext: {runAsNonRoot: true, fsGroup: 2000, seccompProfile: {type: RuntimeDefault}}
affinity:
  nodeAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 10
        preference:
          matchExpressions: [{key: node.example.com/pool, operator: In, values: [general]}]
tolerations: [{key: dedicated, operator: Equal, value: shop, effect: NoSchedule}]
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {tier: web}}
initContainers:
  - {name: migrate, image: "registry.example.com/shop/migrate:1.0.0", args: [up]}
containers:
  - name: app
    image: registry.example.com/shop/app:1.0.0
    ports:
      - {name: http, containerPort: 8080}
      - {name: metrics, containerPort: 9090, protocol: TCP}
    env:
      - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
      - {name: MODE, value: production}
    envFrom: [{configMapRef: {name: shop, optional: true}}]
    resources: {requests: {cpu: "0.1", memory: 128Mi}, limits: {memory: 0.25Gi}}
    readinessProbe: {httpGet: {path: /ready, port: http}}
    livenessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 10}
    lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
    volumeMounts:
      - {name: cache, mountPath: /cache}
      - {name: config, mountPath: /etc/shop, readOnly: true}
volumes:
  - {name: cache, emptyDir: {sizeLimit: 1Gi}}
  - {name: config, configMap: {name: shop, optional: true}}
  - {name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: shop}}]}}
