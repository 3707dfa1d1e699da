// Package kind creates Kubernetes clusters with kind's Go API. Nothing is simulated: kubelets,
// probes, signals and kube-proxy are real.
//
// It adds four things to kind:
//   - Cancellation. kind's calls take no context, so an interrupt removes the nodes until the call
//     returns.
//   - Ownership. Each node mounts a marker directory of its cluster. Nodes without one are never
//     removed.
//   - Containment. No packet for a pod or Service address leaves the cluster, and the pods of a run
//     cannot connect to the outside. In an isolated cluster, neither can the nodes.
//   - Network clean-up. Reckon's clusters use their own network, which is removed with the last
//     cluster.
package kind
