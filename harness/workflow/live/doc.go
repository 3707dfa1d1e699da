// Package live groups the work on clusters that Reckon did not create: deciding what it may touch,
// watching a Rollout, and running a drill that restores the Rollout afterwards.
package live
