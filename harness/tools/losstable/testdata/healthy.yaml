# A healthy update whose pods outlive the proxy's delay. It must lose no request.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: healthy-update
  summary: an update with preStop, twenty times through Traefik
spec:
  cluster: {provider: embedded}
  repeat: 10
  scenarios:
  - name: rollout
    label: nginx
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, dynamicStableScale: true, preStop: 5s, script: [update, promote]}
  - name: rollout
    label: traefik
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, dynamicStableScale: true, preStop: 5s, script: [update, promote]}
  gate: {claims: fail, guards: fail}
