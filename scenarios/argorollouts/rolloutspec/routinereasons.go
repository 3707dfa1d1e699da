package rolloutspec

import "reckon.dev/reckon/harness/scenario"

// Reasons of substitutions that only rename or relocate something. They are part of a plan's hash.
var (
	reasonOwnPrometheus           = scenario.RoutineReason("the queries go to the run's own Prometheus")
	reasonVirtualServiceNamespace = scenario.RoutineReason("the VirtualService is created in the run's namespace")
	reasonNoInstanceID            = scenario.RoutineReason("the test cluster has one controller, without an instance ID")
	reasonClusterTemplate         = scenario.RoutineReason("runs share the cluster, so each ClusterAnalysisTemplate becomes an AnalysisTemplate")
)
