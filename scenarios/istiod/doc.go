// Package istiod groups the scenarios that test istiod, the Istio control plane. It has no code
// of its own.
//
//   - connections tests how proxy connections spread over replicas after an eviction, a restart
//     or a scale-out.
//   - istiodcost measures the memory and CPU that istiod uses for a mesh of a given size.
//   - istiodthrottle measures how a CPU limit throttles istiod during pushes.
package istiod
