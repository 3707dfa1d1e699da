# Routes that name another host wherever Traefik would follow it. Tests replace OTHER-HOST and OTHER-PORT.
apiVersion: v1
kind: Service
metadata:
  name: stable
  annotations:
    traefik.ingress.kubernetes.io/service.nativelb: "true"
    traefik.ingress.kubernetes.io/service.serversscheme: h2c
    traefik.io/service.nativelb: "true"
spec:
  clusterIP: OTHER-HOST
  selector: {app: shop}
  ports: [{name: https, port: OTHER-PORT, appProtocol: kubernetes.io/h2c}]
---
apiVersion: v1
kind: Service
metadata: {name: canary}
spec: {selector: {app: shop}, ports: [{port: 443}]}
---
apiVersion: v1
kind: Service
metadata: {name: external}
spec: {type: ExternalName, externalName: OTHER-HOST, selector: {app: shop}, ports: [{port: 80, targetPort: OTHER-PORT}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: stable-1, labels: {kubernetes.io/service-name: stable}}
addressType: IPv4
ports: [{name: http, port: OTHER-PORT}]
endpoints:
- {addresses: [OTHER-HOST], conditions: {ready: true, serving: true}, targetRef: {kind: Pod, name: stable-pod, uid: "1"}}
- {addresses: [OTHER-HOST], conditions: {ready: false, serving: false}, targetRef: {kind: Pod, name: unready-pod, uid: "3"}}
- {addresses: [OTHER-HOST], conditions: {ready: true, serving: true}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: canary-1, labels: {kubernetes.io/service-name: canary}}
addressType: IPv4
ports: [{name: http, port: OTHER-PORT}]
endpoints:
- {addresses: [OTHER-HOST], conditions: {ready: true, serving: true}, targetRef: {kind: Pod, name: canary-pod, uid: "2"}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
    nginx.ingress.kubernetes.io/auth-url: http://OTHER-HOST:OTHER-PORT/
    nginx.ingress.kubernetes.io/backend-protocol: GRPC
    nginx.ingress.kubernetes.io/configuration-snippet: proxy_pass http://OTHER-HOST:OTHER-PORT;
    nginx.ingress.kubernetes.io/default-backend: external
    nginx.ingress.kubernetes.io/mirror-target: http://OTHER-HOST:OTHER-PORT/
    nginx.ingress.kubernetes.io/proxy-next-upstream-tries: "2"
    nginx.ingress.kubernetes.io/service-upstream: "true"
spec:
  ingressClassName: internal
  tls: [{hosts: [shop.example], secretName: shop}]
  defaultBackend: {service: {name: external, port: {number: 80}}}
  rules:
  - host: shop.example
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: external, port: {number: 80}}}}
      - {path: /api(/|$)(.*), pathType: ImplementationSpecific, backend: {service: {name: stable, port: {name: https}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop-shop-canary
  annotations:
    nginx.ingress.kubernetes.io/auth-url: http://OTHER-HOST:OTHER-PORT/
    nginx.ingress.kubernetes.io/canary: "true"
    nginx.ingress.kubernetes.io/canary-weight: "CANARY-WEIGHT"
spec:
  rules:
  - host: shop.example
    http:
      paths:
      - {path: /api(/|$)(.*), pathType: ImplementationSpecific, backend: {service: {name: canary, port: {name: https}}}}
---
apiVersion: traefik.io/v1alpha1
kind: TraefikService
metadata: {name: shop}
spec:
  mirroring: {name: stable, port: 80, mirrors: [{name: external, port: 80, percent: 100}]}
  weighted:
    services:
    - {name: stable, port: OTHER-PORT, weight: STABLE-WEIGHT, nativeLB: true, scheme: h2c}
    - {name: canary, port: 443, weight: CANARY-WEIGHT, middlewares: [{name: forward-auth}]}
    - {name: external, port: 80, weight: 50, healthCheck: {path: /, port: OTHER-PORT}}
    - {name: nested, kind: TraefikService, weight: 50}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: gateways}]
  hostnames: [shop.example]
  rules:
  - matches: [{headers: [{name: x-stable, value: "yes"}]}]
    backendRefs: [{name: stable, port: OTHER-PORT}]
  - matches: [{path: {type: Exact, value: /api}}]
    filters: [{type: RequestRedirect, requestRedirect: {hostname: OTHER-HOST, port: OTHER-PORT}}]
    backendRefs:
    - {name: stable, port: OTHER-PORT, weight: STABLE-WEIGHT}
    - {name: canary, port: 443, weight: CANARY-WEIGHT}
    - {name: external, port: 80, weight: 50}
