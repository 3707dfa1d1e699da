// Package deployment models how the Deployment controller of a given Kubernetes version scales a
// Deployment's ReplicaSets.
//
// It provides formulas, a simulator and a checker for recorded histories, and uses no clock,
// network or Kubernetes types. Every rule cites its upstream file, line and tag. Paths are relative
// to kubernetes/kubernetes; a bare file name is in pkg/controller/deployment.
//
//	scales := deployment.Reconcile(view)                                    // one reconcile
//	trace, err := deployment.Simulate(spec, deployment.DeployVersion("v2")) // one rollout
//	envelope := deployment.ExploreAllRollouts(spec, deployment.PodFailureLimits{})                // all rollouts
//	checker := deployment.NewChecker(spec)                                  // a recorded rollout
//
// Not modelled: hash collisions, adoption and orphaning, ReplicaSets scaled by other clients, the
// deprecated rollback annotation, quotas and other failing writes.
package deployment
