// Package reckontest runs Reckon's clusters, controllers and drills in Go tests that use
// sigs.k8s.io/e2e-framework or Ginkgo. It is the only package of this module with a compatibility
// promise: exported names are not removed or changed, and structs may gain fields.
//
//   - [NewProvider] returns the embedded cluster as an e2e-framework provider.
//   - [InstallArgoRollouts] and [InstallIstiod] install a release or a local checkout of a controller.
//   - A [Drill] runs as a feature, as Ginkgo specs, or directly.
//   - [Pass], [BeSafe], [HoldGuard] and [HoldClaim] are Gomega matchers for its results.
//
// Components come from the cache of the reckon command, and are downloaded or compiled on first use.
// The same environment variables apply: RECKON_SOURCE (or RECKON_FROM), RECKON_MIRRORS and
// XDG_CACHE_HOME. Clusters need Linux.
//
// The package never reads KUBECONFIG or ~/.kube/config. It changes only clusters that it starts, and
// clusters whose provider you pass to it.
package reckontest
