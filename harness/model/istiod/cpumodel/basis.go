package cpumodel

import "reckon.dev/reckon/harness/model/sourceref"

// The releases that the cited line numbers refer to.
const (
	istioTag      = "v0.0.0-20260827124520-eed52ebb66ad"
	kubernetesTag = "v1.37.2"
	goTag         = "go1.26.8"
	linuxTag      = "v6.18.38"
)

func basis(of ...sourceref.Basis) []string {
	out := make([]string, len(of))
	for i, b := range of {
		out[i] = b.String()
		if b.Note != "" {
			out[i] += ": " + b.Note
		}
	}
	return out
}

// ChartGOMAXPROCSSourceRefs returns the source locations of the chart's GOMAXPROCS setting. Istio 1.32 removed it
// from all charts.
func ChartGOMAXPROCSSourceRefs() []string {
	return basis(
		sourceref.Basis{FilePath: "manifests/charts/istio-control/istio-discovery/templates/deployment.yaml",
			Line: 227, ReleaseTag: istioTag, Note: "GOMAXPROCS from limits.cpu, divisor 1"},
		sourceref.Basis{FilePath: "pkg/api/v1/resource/helpers.go", Line: 148, ReleaseTag: kubernetesTag, Note: "rounded up"})
}

// GoRuntimeSourceRefs returns the source location of Go's default GOMAXPROCS.
func GoRuntimeSourceRefs() []string {
	return basis(sourceref.Basis{FilePath: "src/runtime/cgroup_linux.go", Line: 112, ReleaseTag: goTag,
		Note: "adjustCgroupGOMAXPROCS: rounded up, 2 at least"})
}

// PushThrottleSourceRefs returns the source locations of istiod's push and request limits.
func PushThrottleSourceRefs() []string {
	return basis(
		sourceref.Basis{FilePath: "pilot/pkg/features/tuning.go", Line: 55, ReleaseTag: istioTag,
			Note: "PushThrottle is min(15 + 5*GOMAXPROCS, 100)"},
		sourceref.Basis{FilePath: "pilot/pkg/features/tuning.go", Line: 74, ReleaseTag: istioTag, Note: "and so is RequestLimit"},
		sourceref.Basis{FilePath: "pilot/pkg/xds/discovery.go", Line: 607, ReleaseTag: istioTag,
			Note: "a stream waits a second for its turn"})
}

// CFSPeriodSourceRefs returns the source location where the kernel counts CFS periods.
func CFSPeriodSourceRefs() []string {
	return basis(sourceref.Basis{FilePath: "kernel/sched/fair.c", Line: 6292, ReleaseTag: linuxTag,
		Note: "do_sched_cfs_period_timer counts periods while somebody asks for time, and as throttled those at whose end somebody waits"})
}

// CFSSliceSourceRefs returns the sources that explain how much of a quota other CPUs can hold unused.
func CFSSliceSourceRefs() []string {
	return append(CFSPeriodSourceRefs(),
		"Documentation/scheduler/sched-bwc.rst (v6.18): CPUs take the quota in slices of 5 ms, keep them over periods, and give back all but 1 ms when they are idle")
}
