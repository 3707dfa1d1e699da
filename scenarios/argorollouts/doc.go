// Package argorollouts groups the scenarios that drill the Argo Rollouts controller.
//
// Scenarios:
//   - rollout runs any script of moves against any Rollout.
//   - canary, rollback and bluegreen run fixed scripts that parameters adjust.
//   - upgradenoop and upgrademidflight upgrade the controller while Rollouts are idle or updating.
//
// Supporting packages:
//   - runner turns simulated moves into a prediction and applies them to a cluster.
//   - rolloutspec reads scenario parameters from a user's Rollout manifest.
//   - rolloutsearch searches the model for short scripts with an unsafe result.
//   - infer reconstructs the moves from a recording of a Rollout that Reckon only watched.
package argorollouts
