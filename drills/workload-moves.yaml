# Short scripts on a Deployment and a StatefulSet. In the cells with requests, Traefik carries real
# requests to the simulated pods, which serve for another 5 s after they are deleted.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: workload-moves
  summary: scripts on Deployments and StatefulSets, with and without requests
spec:
  cluster: {provider: embedded}
  parallel: 2
  scenarios:
  - name: deployment
    label: bad update
    params: {replicas: 4, script: [bad update, scale 6, roll back]}
  - name: deployment
    label: Recreate
    params: {replicas: 2, strategy: Recreate, script: [update]}
  - name: deployment
    label: drain
    params: {replicas: 3, script: [drain node, uncordon node, evict 1]}
  - name: deployment
    label: requests
    params: {replicas: 3, requests: true, rate: 20, preStop: 5s, script: [update]}
  - name: statefulset
    label: bad update
    params: {script: [bad update, roll back, delete 2]}
  - name: statefulset
    label: partition
    params: {partition: 2, script: [update, partition 0]}
  - name: statefulset
    label: requests
    params: {requests: true, rate: 20, preStop: 5s, script: [update]}
  gate: {claims: fail, guards: report}
