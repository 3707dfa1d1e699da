# Compares predicted with measured failed requests. See results/requests/README.md.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: failed-requests
  summary: predicted and measured failed requests of 30 scripts through Traefik
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollout
    label: nginx update
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, script: [update, promote]}
  - name: rollout
    label: nginx dynamic update
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, replicas: 4, dynamicStableScale: true, steps: [75, pause forever], script: [update, promote]}
  - name: rollout
    label: nginx dynamic update with preStop
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, dynamicStableScale: true, preStop: 5s, script: [update, promote]}
  - name: rollout
    label: nginx dynamic update without steps
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, replicas: 6, dynamicStableScale: true, steps: [], script: [update]}
  - name: rollout
    label: nginx dynamic abort
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, replicas: 5, dynamicStableScale: true, steps: [80, pause forever], script: [update, abort]}
  - name: rollout
    label: nginx abort with preStop
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, preStop: 3s, script: [update, abort]}
  - name: rollout
    label: nginx overloaded canary
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, replicas: 4, concurrency: 2, work: 50ms, steps: [{setCanaryScale: {replicas: 1}}, 80, pause forever], script: [update]}
  - name: rollout
    label: nginx broken canary
    params: {rollout: nginx.yaml, requests: true, quiet: 5s, replicas: 4, steps: [50, pause forever], script: [update, break]}
  - name: rollout
    label: traefik update
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, replicas: 6, script: [update, promote]}
  - name: rollout
    label: traefik dynamic update
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, dynamicStableScale: true, steps: [20, pause 3s, 60, pause 3s], script: [update]}
  - name: rollout
    label: traefik dynamic update with preStop
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, dynamicStableScale: true, preStop: 5s, steps: [20, pause 3s, 60, pause 3s], script: [update]}
  - name: rollout
    label: traefik dynamic update with 1s preStop
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, replicas: 5, dynamicStableScale: true, preStop: 1s, steps: [40, pause forever], script: [update, promote]}
  - name: rollout
    label: traefik dynamic abort
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, replicas: 8, dynamicStableScale: true, steps: [50, pause forever], script: [update, abort]}
  - name: rollout
    label: traefik dynamic abort with preStop
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, replicas: 8, dynamicStableScale: true, preStop: 4s, steps: [50, pause forever], script: [update, abort]}
  - name: rollout
    label: traefik second update
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, replicas: 6, steps: [50, pause forever], script: [update, update]}
  - name: rollout
    label: traefik restart
    params: {rollout: traefik.yaml, requests: true, quiet: 5s, replicas: 4, script: [restart pods]}
  - name: deployment
    label: httproute update
    params: {deployment: httproute.yaml, requests: true, quiet: 5s, script: [update]}
  - name: deployment
    label: httproute update with preStop
    params: {deployment: httproute.yaml, requests: true, quiet: 5s, preStop: 5s, script: [update]}
  - name: deployment
    label: httproute scale up and down
    params: {deployment: httproute.yaml, requests: true, quiet: 5s, script: [scale 8, scale 3]}
  - name: deployment
    label: httproute rollback of a bad update
    params: {deployment: httproute.yaml, requests: true, quiet: 5s, preStop: 3s, script: [bad update, roll back]}
  - name: rollout
    label: canary update
    params: {rollout: canary.yaml, requests: true, quiet: 5s, script: [update, promote]}
  - name: rollout
    label: canary update with preStop
    params: {rollout: canary.yaml, requests: true, quiet: 5s, preStop: 5s, script: [update, promote]}
  - name: rollout
    label: canary abort
    params: {rollout: canary.yaml, requests: true, quiet: 5s, replicas: 4, steps: [50, pause forever], script: [update, abort]}
  - name: rollout
    label: blue-green update
    params: {rollout: blue-green.yaml, requests: true, quiet: 5s, script: [update]}
  - name: rollout
    label: blue-green short scale-down delay
    params: {rollout: blue-green.yaml, requests: true, quiet: 5s, scaleDownDelaySeconds: 1, script: [update]}
  - name: deployment
    label: deployment restart
    params: {deployment: deployment.yaml, requests: true, quiet: 5s, replicas: 8, script: [restart pods]}
  - name: deployment
    label: deployment Recreate with preStop
    params: {deployment: deployment.yaml, requests: true, quiet: 5s, replicas: 3, strategy: Recreate, preStop: 3s, script: [update]}
  - name: deployment
    label: deployment evictions with preStop
    params: {deployment: deployment.yaml, requests: true, quiet: 5s, preStop: 5s, script: [evict 2, evict 2]}
  - name: statefulset
    label: statefulset update
    params: {statefulset: statefulset.yaml, requests: true, quiet: 5s, script: [update]}
  - name: statefulset
    label: statefulset scale-down with preStop
    params: {statefulset: statefulset.yaml, requests: true, quiet: 5s, replicas: 4, preStop: 3s, script: [scale 2]}
