package connmodel

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/util/lists"
)

// Rule identifies one formula of the model.
type Rule string

// The formulas that the connection model implements.
const (
	RuleConnectionLifetime           Rule = "lifetime"
	RuleSteadyReconnectRate          Rule = "steadyRate"
	RuleBaselineCoV                  Rule = "floor"
	RuleBalancedThreshold            Rule = "even"
	RuleMaxOverMean                  Rule = "maxOverMean"
	RuleEffectiveReplicas            Rule = "effectiveReplicas"
	RuleScaleOut                     Rule = "scaleOut"
	RuleRebalanceDeadline            Rule = "hardEnd"
	RuleProxyGrowth                  Rule = "growth"
	RuleImbalancePlateau             Rule = "plateau"
	RuleTimeBeforeRebalancing        Rule = "deadTime"
	RuleReconnectWave                Rule = "wave"
	RuleWaveDamping                  Rule = "echo"
	RuleRequestLimit                 Rule = "requestLimit"
	RuleBackOff                      Rule = "backOff"
	RuleUniformReplicaChoice         Rule = "choice"
	RuleServiceRouting               Rule = "led"
	RuleDialTimeout                  Rule = "dial"
	RuleSIGTERMClosesStreams         Rule = "terminate"
	RuleGaugeIncreaseRate            Rule = "gaugeIncreases"
	RuleSimulatedRunSpread           Rule = "band"
	RulePushCounterSemantics         Rule = "pushes"
	RuleCounterExportedAfterFirstUse Rule = "firstRecord"
	RuleHistogramBuckets             Rule = "histogramBuckets"
)

// Formula is one equation of the model with the source code that it derives from. A formula without
// Bases follows from other formulas.
type Formula struct {
	Rule    Rule
	Formula string // A age, g grace, L = A+g, N connections, k replicas
	Note    string
	Bases   []sourceref.Basis
}

// String returns the formula and its source locations, as cited in a claim.
func (l Formula) String() string {
	out := fmt.Sprintf("connection model, %s: %s", l.Rule, l.Formula)
	var read []string
	for _, b := range l.Bases {
		read = append(read, b.String())
	}
	if len(read) > 0 {
		out += " [" + strings.Join(read, ", ") + "]"
	}
	return out
}

// ModelledIstioVersion names the Istio source code that the istiod models are based on.
const ModelledIstioVersion = "Istio 1.31 of August 2026"

// IsReviewedVersion reports whether the models were written from, or compared with, that version of
// istiod.
func IsReviewedVersion(version string) bool {
	return version == istioTag || version == "v0.0.0-20260423205519-b01690e6db7d"
}

const (
	grpcTag   = "v1.82.1"
	istioTag  = "v0.0.0-20260827124520-eed52ebb66ad"
	envoyTag  = "4280ef77469b"
	kubeTag   = "v1.37.2"
	transport = "google.golang.org/grpc/internal/transport/http2_server.go"
	tuning    = "istio.io/istio/pilot/pkg/features/tuning.go"
	discovery = "istio.io/istio/pilot/pkg/xds/discovery.go"
	server    = "istio.io/istio/pilot/pkg/bootstrap/server.go"
	keepalive = "istio.io/istio/pkg/keepalive/options.go"
	monitor   = "istio.io/istio/pilot/pkg/xds/monitoring.go"
	proxier   = "k8s.io/kubernetes/pkg/proxy/iptables/proxier.go"
	backOff   = "github.com/envoyproxy/envoy/source/common/common/backoff_strategy.cc"
)

// age returns the source locations behind every formula about connection lifetimes.
func age() []sourceref.Basis {
	return []sourceref.Basis{
		{FilePath: transport, Line: 234, ReleaseTag: grpcTag, Note: "each connection's maximum age is chosen once"},
		{FilePath: transport, Line: 1490, ReleaseTag: grpcTag, Note: "getJitter: uniform within ±10 %"},
	}
}

// Formulas returns all formulas of the model.
func Formulas() []Formula {
	return []Formula{
		{RuleConnectionLifetime,
			"lifetime = A*U(0.9, 1.1) + g, for maximum age A; g is 11 s if the proxy waits for istiod to close, 0 if it closes on GOAWAY",
			"connections never expire if A is 0 or unset", append(age(),
				sourceref.Basis{FilePath: transport, Line: 1234, ReleaseTag: grpcTag, Note: "sends GOAWAY, then waits for the grace period"},
				sourceref.Basis{FilePath: transport, Line: 362, ReleaseTag: grpcTag, Note: "waits 1 s more before closing the connection"},
				sourceref.Basis{FilePath: keepalive, Line: 75, ReleaseTag: istioTag, Note: "the grace period is 10 s and has no flag"})},
		{RuleSteadyReconnectRate, "N/(A+g) reconnects per second, for N connections, maximum age A and grace period g",
			"because of the grace period, halving A does not quite double the rate", age()},
		{RuleBaselineCoV,
			"random choice leaves a CoV of sqrt((k-1)/N), for k replicas and N connections; one sample varies by CoV/sqrt(2(k-1))",
			"a shorter connection age does not reduce the imbalance that random choice causes", nil},
		{RuleBalancedThreshold, "balanced means CoV <= baseline*(1 + 2/sqrt(2(k-1))) in five consecutive samples, for k replicas",
			"a fixed percentage, or 1.25 times the baseline, is too strict for few replicas", nil},
		{RuleMaxOverMean, "max/mean = 1 + z*sqrt((k-1)/N), where z is the expected maximum of k standard normal values", "", nil},
		{RuleEffectiveReplicas, "k/(1+CoV^2) replicas carry the load", "", nil},
		{RuleScaleOut, "CoV(t)^2 = R(t)^2*(k2-k1)/k1 + (k2-1)/N, R = 1-t/L until 0.9A+g, then (1.1A+g-t)^2/(0.4A*L)",
			"in steady state, connections move to new replicas at a constant rate", age()},
		{RuleRebalanceDeadline,
			"connections are balanced at most 1.1A+g after the last replica becomes Ready (maximum age A, grace period g)",
			"97.5 % of connections have moved after A+g", age()},
		{RuleProxyGrowth, "R(t)*N1/(N1+N2): new proxies choose among all replicas, which reduces the imbalance", "", nil},
		{RuleImbalancePlateau,
			"CoV = ((1-q) + q*R(t))*sqrt((k2-c)/c), " +
				"where q is the surviving share and c replicas were Ready when the proxies reconnected",
			"the imbalance appears when the replacements become Ready, not when the old replicas leave", age()},
		{RuleTimeBeforeRebalancing,
			"a proxy that reconnected stays on its replica for at least 0.9A+g (maximum age A, grace period g)", "", age()},
		{RuleReconnectWave,
			"a wave adds (1-q)*N/(0.2A) reconnects per second during [0.9A, 1.1A]+g to the rate q*N/L of the surviving connections",
			"", age()},
		{RuleWaveDamping,
			"the wave repeats during each n*[0.9A+g, 1.1A+g]; its amplitude shrinks by the factor sin(x)/x each time, " +
				"with x = 0.2*pi*A/L",
			"the factor is 0.937 at ages of 15 and 30 minutes, so the amplitude halves after 10.7 waves", age()},
		{RuleRequestLimit,
			"each replica admits min(15 + 5*GOMAXPROCS, 100) new streams per second (burst 1), and rejects a stream after a wait of 1 s",
			"a connection ages from when it is accepted, before it waits for admission", []sourceref.Basis{
				{FilePath: tuning, Line: 74, ReleaseTag: istioTag}, {FilePath: discovery, Line: 153, ReleaseTag: istioTag, Note: "burst 1"},
				{FilePath: discovery, Line: 607, ReleaseTag: istioTag, Note: "a new stream waits up to 1 s for admission"}}},
		{RuleBackOff, "a proxy retries within 500 ms after a disconnect and within 1 s after a rejection; the bound doubles up to 30 s",
			"the backoff starts when the proxy sees the rejection, so proxies on an overloaded machine retry less often",
			[]sourceref.Basis{{FilePath: backOff, Line: 13, ReleaseTag: envoyTag, Note: "full jitter"}}},
		{RuleUniformReplicaChoice, "a proxy picks one of the Ready replicas uniformly at random",
			"this holds for kube-proxy's iptables and nftables modes; IPVS round-robin would be more even", nil},
		{RuleServiceRouting, "a Service routes to the pods that were Ready when kube-proxy last began to sync its rules; " +
			"it syncs on a change, at least 1 s after the previous sync",
			"without Ready pods it routes to terminating pods that still serve; without those, connections are refused", []sourceref.Basis{
				{FilePath: "k8s.io/kubernetes/pkg/proxy/runner/bounded_frequency_runner.go", Line: 132, ReleaseTag: kubeTag,
					Note: "minSyncPeriod counts from the end of the previous sync"},
				{FilePath: "k8s.io/kubernetes/pkg/proxy/topology.go",
					Line: 74, ReleaseTag: kubeTag, Note: "prefers Ready endpoints to terminating ones"},
				{FilePath: proxier, Line: 653, ReleaseTag: kubeTag, Note: "reads the EndpointSlices"},
				{FilePath: proxier, Line: 1467, ReleaseTag: kubeTag, Note: "picks each endpoint with equal probability"}}},
		{RuleDialTimeout, "a terminated pod refuses connections until its network is removed; after that, attempts time out in 5 s",
			"the proxy backs off after both a refusal and a timeout", []sourceref.Basis{
				{FilePath: "k8s.io/kubernetes/pkg/kubelet/kuberuntime/kuberuntime_manager.go", Line: 2134, ReleaseTag: kubeTag,
					Note: "the sandbox is stopped after the containers"},
				{FilePath: "istio.io/istio/pkg/istio-agent/xds_proxy_delta.go", Line: 64, ReleaseTag: istioTag, Note: "5 s"}}},
		{RuleSIGTERMClosesStreams, "SIGTERM closes all of istiod's connections within 0.2 s",
			"istiod starts a graceful stop of up to shutdownDuration, but exits without waiting for it", []sourceref.Basis{
				{FilePath: server, Line: 737, ReleaseTag: istioTag, Note: "GracefulStop, in a goroutine"},
				{FilePath: server, Line: 540, ReleaseTag: istioTag,
					Note: "the process waits only for registered tasks, and GracefulStop is not one"}}},
		{RuleGaugeIncreaseRate,
			"summed gauge increases give k*u*exp(-2u)*(I0(2u)+I1(2u))/dt, with u = rate*dt/k (the positive part of a Skellam variable)",
			"the reconnect rate estimated from a gauge grows with the square root of the true rate", nil},
		{RuleSimulatedRunSpread,
			"a run matches if its RMS and largest deviations from the simulated mean are within those of 99.9 % of simulated runs",
			"the samples of one run are correlated", nil},
		{RulePushCounterSemantics,
			"pilot_xds_pushes counts every response by type; without configuration changes, its cds rate is the reconnect rate",
			"Istio 1.31.0 to 1.31.3 push CDS, LDS, RDS and NDS to every proxy whenever a ConfigMap with CA certificates changes, and each new namespace gets one: on a dashboard that looks like reconnects",
			[]sourceref.Basis{
				{FilePath: monitor, Line: 182, ReleaseTag: istioTag},
				{FilePath: "istio.io/istio/pilot/pkg/credentials/kube/secrets.go", Line: 117, ReleaseTag: istioTag,
					Note: "a change of any ConfigMap with CA certificates"}}},
		{RuleCounterExportedAfterFirstUse, "a counter is exported only after its first record",
			"a metric that is missing from a scrape may still exist", []sourceref.Basis{
				{FilePath: "istio.io/istio/pkg/monitoring/counter.go", Line: 35, ReleaseTag: istioTag, Note: "a synchronous counter"},
				{FilePath: "istio.io/istio/pkg/xds/monitoring.go", Line: 68, ReleaseTag: istioTag, Note: "pilot_total_xds_rejects"},
				{FilePath: "istio.io/istio/pkg/xds/monitoring.go", Line: 73, ReleaseTag: istioTag, Note: "pilot_xds_write_timeout"}}},
		{RuleHistogramBuckets,
			"a p99 within the first histogram bucket is interpolated from 0, so it is always 0.99 times the bucket's bound",
			"compare counts per bucket, or sum and count",
			[]sourceref.Basis{{FilePath: monitor, Line: 72, ReleaseTag: istioTag, Note: "pilot_xds_push_time begins at 10 ms"},
				{FilePath: monitor, Line: 89, ReleaseTag: istioTag, Note: "pilot_proxy_convergence_time begins at 100 ms"}}},
	}
}

// FormulaFor returns the formula of a rule and whether it exists.
func FormulaFor(rule Rule) (Formula, bool) {
	return lists.Find(Formulas(), func(l Formula) bool { return l.Rule == rule })
}
