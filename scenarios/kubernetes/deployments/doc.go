// Package deployments implements four scenarios that test the Deployment controller:
// rolling-update, scaling, single-replica-restart and stalled-update.
package deployments
