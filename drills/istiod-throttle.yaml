# What a limit on CPU does to an istiod that pushes changes: at 600m, at one core and at
# two, small ones each second and large ones every three; and at 600m with GOMAXPROCS as
# Go's runtime would choose it. Each istiod is a process in a cgroup with the limit: run
# it as root, or where groups are delegated.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-throttle
  summary: pushes from an istiod with a limit of 600m, one and two cores, and what its mean use says of throttling
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: istiod-throttle
    label: small pushes
    matrix: {cpu: [600m, 1, 2]}
  - name: istiod-throttle
    label: large pushes
    params: {services: 200, every: 3s}
    matrix: {cpu: [600m, 1, 2]}
  - {name: istiod-throttle, label: by Go, params: {cpu: 600m, procs: runtime}}
  gate: {claims: fail, guards: report}
