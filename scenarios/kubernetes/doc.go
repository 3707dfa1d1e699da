// Package kubernetes groups the scenarios that test Kubernetes' own controllers: Deployments,
// StatefulSets, PodDisruptionBudgets, HorizontalPodAutoscalers and control plane upgrades.
// Package workload holds the objects, script steps and claims that they share.
package kubernetes
