# How a CPU limit (600m, one core, two cores) slows istiod's pushes, with small changes every
# second and large ones every three seconds. One variant at 600m lets the Go runtime choose
# GOMAXPROCS. Each istiod runs in its own cgroup, so the drill needs root or delegated
# cgroups.
apiVersion: reckon/v1
kind: Drill
metadata:
  name: istiod-throttle
  summary: istiod's push latency under CPU limits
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
