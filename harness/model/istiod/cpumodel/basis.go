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
		Note: "adjustCgroupGOMAXPROCS rounds the limit up, to at least 2"})
}

// PushThrottleSourceRefs returns the source locations of istiod's push and request limits.
func PushThrottleSourceRefs() []string {
	return basis(
		sourceref.Basis{FilePath: "pilot/pkg/features/tuning.go", Line: 55, ReleaseTag: istioTag,
			Note: "PushThrottle is min(15 + 5*GOMAXPROCS, 100)"},
		sourceref.Basis{FilePath: "pilot/pkg/features/tuning.go", Line: 74, ReleaseTag: istioTag,
			Note: "RequestLimit has the same formula as PushThrottle"},
		sourceref.Basis{FilePath: "pilot/pkg/xds/discovery.go", Line: 607, ReleaseTag: istioTag,
			Note: "a new stream waits up to 1 s for the rate limiter"})
}

// CFSPeriodSourceRefs returns the source location where the kernel counts CFS periods.
func CFSPeriodSourceRefs() []string {
	return basis(sourceref.Basis{FilePath: "kernel/sched/fair.c", Line: 6292, ReleaseTag: linuxTag,
		Note: "do_sched_cfs_period_timer counts only active periods, and counts one as throttled if a task is waiting at its end"})
}

// CFSSliceSourceRefs returns the sources that explain how much of a quota other CPUs can hold unused.
func CFSSliceSourceRefs() []string {
	return append(CFSPeriodSourceRefs(),
		"Documentation/scheduler/sched-bwc.rst (v6.18): CPUs take quota in 5 ms slices, keep it across periods, "+
			"and return all but 1 ms when idle")
}
