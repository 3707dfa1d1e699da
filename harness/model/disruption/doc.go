// Package disruption models the Eviction API's responses and the PodDisruptionBudget (PDB) status
// that the disruption controller writes.
//
// It uses no clock, network or Kubernetes types. Line numbers refer to Kubernetes v1.37.2:
// disruption.go is in pkg/controller/disruption, and eviction.go in pkg/registry/core/pod/storage.
//
//	script := disruption.EvictionScript{Replicas: 1, Budgets: budgets, EvictionRequests: 3}
//	disruption.Simulate(rules, script).HTTPStatusCodes() // 429 429 429
//
// Not modelled: write conflicts (the API server retries 20 times, then returns 504), controller
// lookups other than by name, and selectors.
package disruption
