package connmodel

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/model/sourceref"
)

// Basis is the source location of a formula's assumption, in a Go module or a repository.
type Basis = sourceref.Basis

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
	Bases   []Basis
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
func age() []Basis {
	return []Basis{
		{FilePath: transport, Line: 234, ReleaseTag: grpcTag, Note: "each connection's age is drawn once"},
		{FilePath: transport, Line: 1490, ReleaseTag: grpcTag, Note: "getJitter: uniform, a tenth either way"},
	}
}

// Formulas returns all formulas of the model.
func Formulas() []Formula {
	return []Formula{
		{RuleConnectionLifetime, "life = A*U(0.9, 1.1) + g, g = 10 s grace + 1 s if the client waits for the cut, 0 if it closes on GOAWAY",
			"A of 0 is for ever, and so is an age that istiod was not given", append(age(),
				Basis{FilePath: transport, Line: 1234, ReleaseTag: grpcTag, Note: "GOAWAY, then the grace"},
				Basis{FilePath: transport, Line: 362, ReleaseTag: grpcTag, Note: "a second before the connection is closed"},
				Basis{FilePath: keepalive, Line: 75, ReleaseTag: istioTag, Note: "grace 10 s, without a flag"})},
		{RuleSteadyReconnectRate, "N/(A+g) reconnects a second", "not N/A: halving A does not quite double it", age()},
		{RuleBaselineCoV, "CoV sqrt((k-1)/N), standard deviation of one reading floor/sqrt(2(k-1))",
			"what uniform choice alone leaves; no age makes it less", nil},
		{RuleBalancedThreshold, "CoV <= floor*(1 + 2/sqrt(2(k-1))) in five readings in a row",
			"a fixed percentage, or 1.25 times the floor, is too tight for few replicas", nil},
		{RuleMaxOverMean, "1 + z*sqrt((k-1)/N), z the expected largest of k normals", "", nil},
		{RuleEffectiveReplicas, "k/(1+CoV^2) replicas carry the load", "", nil},
		{RuleScaleOut, "CoV(t)^2 = R(t)^2*(k2-k1)/k1 + (k2-1)/N, R = 1-t/L until 0.9A+g, then (1.1A+g-t)^2/(0.4A*L)",
			"a fleet in equilibrium moves linearly", age()},
		{RuleRebalanceDeadline, "1.1A+g after the last replica became Ready", "97.5 % have moved by A+g", age()},
		{RuleProxyGrowth, "R(t)*N1/(N1+N2): connections that join choose among all replicas and dilute", "", nil},
		{RuleImbalancePlateau, "((1-q) + q*R(t))*sqrt((k2-c)/c), q the share that survived, c the replicas Ready when the orphans chose",
			"it shows when the replacements become Ready, not when the others leave", age()},
		{RuleTimeBeforeRebalancing, "0.9A+g after an orphan reconnected nothing moves it", "", age()},
		{RuleReconnectWave, "(1-q)*N/(0.2A) a second within [0.9A, 1.1A]+g, q*N/L before and beside", "", age()},
		{RuleWaveDamping, "again at each n*[0.9A+g, 1.1A+g], first harmonic times sin(x)/x a generation, x = 0.2*pi*A/L",
			"0.937 at 15 and 30 minutes: half after 10.7 generations", age()},
		{RuleRequestLimit, "min(15 + 5*GOMAXPROCS, 100) new streams per second and replica, burst 1, refused after a wait of 1 s",
			"k_ready times that for a fleet; the age runs from the acceptance of the connection, before the wait", []Basis{
				{FilePath: tuning, Line: 74, ReleaseTag: istioTag}, {FilePath: discovery, Line: 153, ReleaseTag: istioTag, Note: "burst 1"},
				{FilePath: discovery, Line: 607, ReleaseTag: istioTag, Note: "waits a second"}}},
		{RuleBackOff, "U(0, 500 ms) after an end, U(0, 1 s) after a refusal, doubled up to 30 s",
			"it begins when the proxy hears of it: on a machine without CPU time to spare that is seconds after the attempt, and fewer are made",
			[]Basis{{FilePath: backOff, Line: 13, ReleaseTag: envoyTag, Note: "full jitter"}}},
		{RuleUniformReplicaChoice, "uniform among the replicas Ready at that moment",
			"kube-proxy's iptables and nftables modes; IPVS in turn would be smoother", nil},
		{RuleServiceRouting, "behind a Service, among the pods that kube-proxy's rules name: those that were Ready when it began to write them, at once after a change, or 1 s after it wrote the last time",
			"if none is Ready, those that end and serve yet; if none does either, refused", []Basis{
				{FilePath: "k8s.io/kubernetes/pkg/proxy/runner/bounded_frequency_runner.go", Line: 132, ReleaseTag: kubeTag,
					Note: "minSyncPeriod from end to begin"},
				{FilePath: "k8s.io/kubernetes/pkg/proxy/topology.go", Line: 74, ReleaseTag: kubeTag, Note: "Ready, or else terminating"},
				{FilePath: proxier, Line: 653, ReleaseTag: kubeTag, Note: "takes in the EndpointSlices"},
				{FilePath: proxier, Line: 1467, ReleaseTag: kubeTag, Note: "each with the same probability"}}},
		{RuleDialTimeout, "a pod that has ended refuses connections until its network is gone, and then does not answer: 5 s until the attempt fails",
			"a refusal and a failed attempt are both followed by back-off", []Basis{
				{FilePath: "k8s.io/kubernetes/pkg/kubelet/kuberuntime/kuberuntime_manager.go", Line: 2134, ReleaseTag: kubeTag,
					Note: "the sandbox is stopped after the containers"},
				{FilePath: "istio.io/istio/pkg/istio-agent/xds_proxy_delta.go", Line: 64, ReleaseTag: istioTag, Note: "5 s"}}},
		{RuleSIGTERMClosesStreams, "SIGTERM cuts every connection within 0.2 s",
			"istiod begins a graceful stop of up to shutdownDuration, and its process does not wait for it", []Basis{
				{FilePath: server, Line: 737, ReleaseTag: istioTag, Note: "GracefulStop, in a goroutine"},
				{FilePath: server, Line: 540, ReleaseTag: istioTag,
					Note: "the process waits for what is registered for that, and the stop is not"}}},
		{RuleGaugeIncreaseRate, "k*u*exp(-2u)*(I0(2u)+I1(2u))/dt, u = rate*dt/k: the positive part of a Skellam number",
			"grows with the root of the rate", nil},
		{RuleSimulatedRunSpread, "5 to 95 % of simulated runs; a run is inside if its distance from the mean, both the root mean square and the greatest, is that of 99.9 % of the runs",
			"readings of one run are correlated", nil},
		{RulePushCounterSemantics, "pilot_xds_pushes counts every response by type; without changes of configuration the rate of type cds is that of reconnects",
			"Istio 1.31.0 to 1.31.3 push CDS, LDS, RDS and NDS to every proxy whenever a ConfigMap with CA certificates changes, and each new namespace gets one: on a dashboard that looks like reconnects",
			[]Basis{
				{FilePath: monitor, Line: 182, ReleaseTag: istioTag},
				{FilePath: "istio.io/istio/pilot/pkg/credentials/kube/secrets.go", Line: 117, ReleaseTag: istioTag,
					Note: "a change of any ConfigMap with CA certificates"}}},
		{RuleCounterExportedAfterFirstUse, "a counter is exported only after its first record",
			"so a name that is missing says nothing about whether it exists", []Basis{
				{FilePath: "istio.io/istio/pkg/monitoring/counter.go", Line: 35, ReleaseTag: istioTag, Note: "a synchronous counter"},
				{FilePath: "istio.io/istio/pkg/xds/monitoring.go", Line: 68, ReleaseTag: istioTag, Note: "pilot_total_xds_rejects"},
				{FilePath: "istio.io/istio/pkg/xds/monitoring.go", Line: 73, ReleaseTag: istioTag, Note: "pilot_xds_write_timeout"}}},
		{RuleHistogramBuckets, "a quantile under the first bucket is interpolated from 0: 0.99 times the bucket's bound",
			"compare counts per bucket, or sum and count",
			[]Basis{{FilePath: monitor, Line: 72, ReleaseTag: istioTag, Note: "pilot_xds_push_time begins at 10 ms"},
				{FilePath: monitor, Line: 89, ReleaseTag: istioTag, Note: "pilot_proxy_convergence_time begins at 100 ms"}}},
	}
}

// FormulaFor returns the formula of a rule and whether it exists.
func FormulaFor(rule Rule) (Formula, bool) {
	for _, l := range Formulas() {
		if l.Rule == rule {
			return l, true
		}
	}
	return Formula{}, false
}
