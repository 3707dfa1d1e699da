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

// ChartBasis returns the source locations of the chart's GOMAXPROCS setting. Istio 1.32 removed it
// from all charts.
func ChartBasis() []string {
	return basis(
		sourceref.Basis{Source: "manifests/charts/istio-control/istio-discovery/templates/deployment.yaml",
			Line: 227, Tag: istioTag, Note: "GOMAXPROCS from limits.cpu, divisor 1"},
		sourceref.Basis{Source: "pkg/api/v1/resource/helpers.go", Line: 148, Tag: kubernetesTag, Note: "rounded up"})
}

// RuntimeBasis returns the source location of Go's default GOMAXPROCS.
func RuntimeBasis() []string {
	return basis(sourceref.Basis{Source: "src/runtime/cgroup_linux.go", Line: 112, Tag: goTag,
		Note: "adjustCgroupGOMAXPROCS: rounded up, 2 at least"})
}

// ThrottleBasis returns the source locations of istiod's push and request limits.
func ThrottleBasis() []string {
	return basis(
		sourceref.Basis{Source: "pilot/pkg/features/tuning.go", Line: 55, Tag: istioTag,
			Note: "PushThrottle is min(15 + 5*GOMAXPROCS, 100)"},
		sourceref.Basis{Source: "pilot/pkg/features/tuning.go", Line: 74, Tag: istioTag, Note: "and so is RequestLimit"},
		sourceref.Basis{Source: "pilot/pkg/xds/discovery.go", Line: 607, Tag: istioTag, Note: "a stream waits a second for its turn"})
}

// PeriodBasis returns the source location where the kernel counts CFS periods.
func PeriodBasis() []string {
	return basis(sourceref.Basis{Source: "kernel/sched/fair.c", Line: 6292, Tag: linuxTag,
		Note: "do_sched_cfs_period_timer counts periods while somebody asks for time, and as throttled those at whose end somebody waits"})
}

// SliceBasis returns the sources that explain how much of a quota other CPUs can hold unused.
func SliceBasis() []string {
	return append(PeriodBasis(), "Documentation/scheduler/sched-bwc.rst (v6.18): CPUs take the quota in slices of 5 ms, keep them over periods, and give back all but 1 ms when they are idle")
}
