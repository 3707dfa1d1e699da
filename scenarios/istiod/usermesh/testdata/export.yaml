apiVersion: v1
items:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: istio, namespace: istio-system}
  data:
    mesh: |
      trustDomain: shop
    meshNetworks: 'networks: {}'
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: istiod, namespace: istio-system}
  spec:
    template:
      spec:
        containers:
        - name: discovery
          env:
          - {name: PILOT_TRACE_SAMPLING, value: "1.5"}
          - {name: REVISION, value: default}
          - {name: CA_TOKEN, value: hunter2}
- apiVersion: v1
  kind: Secret
  metadata: {name: database, namespace: shop}
  data: {password: aHVudGVyMg==}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: cart
    namespace: shop
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: '{"password": "hunter2"}'
    managedFields: [{manager: kubectl}]
  spec:
    template:
      metadata: {labels: {app: cart}}
      spec: {containers: [{name: app, env: [{name: DSN, value: hunter2}]}]}
  status: {replicas: 3}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cart-5d9-aaaaa
    namespace: shop
    labels: {app: cart, pod-template-hash: 5d9}
    annotations: {istio.io/rev: default, proxy.istio.io/overrides: hunter2}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: cart-5d9, controller: true}]
  spec:
    containers: [{name: app, args: [hunter2]}]
    initContainers: [{name: istio-proxy, args: [proxy, sidecar]}]
  status: {phase: Running, podIP: 172.20.1.1}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cart-5d9-bbbbb
    namespace: shop
    labels: {app: cart, pod-template-hash: 5d9}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: cart-5d9, controller: true}]
  spec: {containers: [{name: app}, {name: istio-proxy}]}
  status: {phase: Running, podIP: 172.20.1.2}
- apiVersion: v1
  kind: Pod
  metadata:
    name: cart-7f4-ccccc
    namespace: shop
    labels: {app: cart, pod-template-hash: 7f4}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: cart-7f4, controller: true}]
  spec: {containers: [{name: app}, {name: istio-proxy}]}
  status: {phase: Running, podIP: 172.20.1.3}
- apiVersion: v1
  kind: Pod
  metadata: {name: debug, namespace: shop}
  spec: {containers: [{name: shell}]}
  status: {phase: Running, podIP: 172.20.1.4}
- apiVersion: v1
  kind: Service
  metadata: {name: cart, namespace: shop, creationTimestamp: "2026-01-01T00:00:00Z"}
  spec:
    type: NodePort
    clusterIP: 172.20.0.9
    clusterIPs: [172.20.0.9]
    selector: {app: cart}
    ports: [{name: http, port: 80, targetPort: 8080, nodePort: 30080}]
  status: {loadBalancer: {}}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: cart-x7k2p, namespace: shop, labels: {kubernetes.io/service-name: cart}}
  addressType: IPv4
  endpoints: [{addresses: [172.20.1.1]}]
- apiVersion: v1
  kind: Service
  metadata: {name: database, namespace: shop}
  spec: {ports: [{name: tcp, port: 5432}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: database-1, namespace: shop, labels: {kubernetes.io/service-name: database}}
  addressType: IPv4
  ports: [{name: tcp, port: 5432}]
  endpoints: [{addresses: [192.0.2.1]}]
- apiVersion: networking.istio.io/v1
  kind: DestinationRule
  metadata: {name: a-newer, namespace: shop, creationTimestamp: "2026-03-01T00:00:00Z", labels: {istio.io/rev: stable}}
  spec: {host: cart.shop.svc.cluster.local, trafficPolicy: {loadBalancer: {simple: RANDOM}}}
- apiVersion: networking.istio.io/v1beta1
  kind: DestinationRule
  metadata: {name: z-older, namespace: shop, creationTimestamp: "2026-02-01T00:00:00Z"}
  spec: {host: cart, trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}}
kind: List
metadata: {resourceVersion: ""}
