package istioconfig

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// IDs of the scenario's guards.
const (
	guardRejected = "rejected"
	guardInvalid  = "invalid-config"
)

var guardDescriptions = map[string]string{
	guardRejected: "number of objects that the API server or istiod rejects, and of conflicts for which istiod ignores configuration",
	guardInvalid:  "number of defects in the proxies' configuration for which Envoy would reject it or fail requests",
}

// noEnvoyNote is part of every result.
const noEnvoyNote = "no Envoy ran: the result covers the configuration that istiod sent, not what a proxy does with it"

// basisPush cites the code that decides which proxies a change concerns.
const basisPush = "pilot/pkg/xds/proxy_dependencies.go, DefaultProxyNeedsPush (Istio 1.31)"

// listedNames is the number of problems that a sentence names. Tables list all.
const listedNames = 3

// predict returns the claims and guards. No model predicts the configuration itself.
func (p *Params) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	if p.Inventory == nil {
		if p.ManifestPath != "" {
			return judge.Prediction{}, upgrades.ErrNoInventory
		}
		p = new(*p) // the caller's parameters must not change
		if err := p.loadFiles(func(string) string { return "" }); err != nil {
			return judge.Prediction{}, err
		}
	}
	return judge.Prediction{
		Workload: p.describeMesh(), Event: "loading the configuration into istiod", Model: "none",
		Claims: p.claims(), Guards: guards(in.Guards), Notes: slices.Concat([]string{noEnvoyNote}, p.Inventory.Notes),
		SeriesDefinitions: []series.Definition{upgrades.RejectedObjectsSeries}, ComputeExtraSeries: p.countProblems,
		Summarize: p.summarize,
	}, nil
}

func (p *Params) describeMesh() string {
	services := lists.Count(p.Inventory.Objects, func(o usermesh.Object) bool { return o.Content.GetKind() == "Service" })
	name := "your mesh"
	if p.ManifestPath == "" {
		name = "sample mesh"
	}
	return fmt.Sprintf("%s (%s, %s)", name, plural.Count(services, "Service"), plural.Count(len(p.Inventory.Proxies), "workload"))
}

func (p *Params) claims() []judge.Claim {
	return []judge.Claim{
		{ID: "loaded", Title: "Objects loaded", Sentence: "istiod sees every object of the manifests that can affect the mesh",
			Basis: []string{"the inventory of the manifests, and the API server's responses"},
			Check: listCheck{predicted: "all", noun: "not loaded", status: judge.Inconclusive, step: upgrades.StepDeploy,
				list: p.notLoaded}.check()},
		{ID: "configured", Title: "Proxies configured", Sentence: "every proxy receives clusters, and every sidecar also receives listeners",
			Basis: []string{"pilot/pkg/networking/core/cluster.go and listener.go (Istio 1.31)"},
			Check: listCheck{predicted: "all", noun: "without configuration", status: judge.StatusBroken, step: stepConnect,
				list: p.unconfigured}.check()},
		{ID: "unchanged", Title: "Configuration after unrelated changes",
			Sentence: "a new namespace, a ConfigMap or an annotation does not change any proxy's configuration", Basis: []string{basisPush},
			Check: listCheck{predicted: "unchanged", noun: "changed", status: judge.StatusBroken, step: stepConnect,
				list: p.changedProxies}.check()},
	}
}

// A listCheck holds if list finds no problem.
type listCheck struct {
	// noun follows the number of problems, as in "2 not loaded".
	predicted, noun string
	// status is the result if there is a problem.
	status judge.Status
	// step must have succeeded.
	step string
	// list returns the problems and the number of things examined, which is 0 if the recording cannot answer.
	list func(*series.Set) (problems []string, examined int)
}

func (c listCheck) check() judge.Custom {
	return judge.Custom{Text: c.predicted, Values: judge.IntsToValues(0), Judge: c.judge}
}

func (c listCheck) judge(set *series.Set, _ series.Interval) (judge.Finding, error) {
	if !hasSucceeded(set, c.step) {
		return judge.Inconclusivef("the run did not complete step %q", c.step), nil
	}
	problems, examined := c.list(set)
	f := judge.Finding{Status: judge.StatusHeld, Observed: c.predicted, Values: judge.IntsToValues(len(problems)), SampleCount: examined}
	switch {
	case len(problems) > 0:
		f.Status, f.Observed = c.status, fmt.Sprintf("%d %s", len(problems), c.noun)
		f.IsLasting = c.status == judge.Inconclusive // the problems are in the manifests
		f.Reason = f.Observed + ": " + suggest.List(problems, listedNames)
		f.Detail = &judge.Table{Title: f.Observed, Head: []string{"problem"}}
		for _, problem := range problems {
			f.Detail.Rows = append(f.Detail.Rows, []string{problem})
		}
	case examined == 0:
		return judge.Inconclusivef("the recording has nothing to check"), nil
	}
	return f, nil
}

func (p *Params) notLoaded(set *series.Set) (problems []string, examined int) {
	return lists.Map(p.omissions(set), usermesh.Omission.String), len(p.Inventory.Objects) + len(p.Inventory.NotLoaded)
}

func (p *Params) unconfigured(set *series.Set) (problems []string, examined int) {
	if !isConfigured(set) {
		return nil, 0
	}
	proxies := p.proxies()
	for _, proxy := range proxies {
		var config series.ProxyConfig
		if history := set.XDS.Proxy(proxy.Name); history != nil {
			config = history.ConfigAt(set.XDS.Synced[stepConnect])
		}
		if len(config[recording.XDSCluster]) == 0 || !proxy.IsGateway && len(config[recording.XDSListener]) == 0 {
			problems = append(problems, proxy.Name)
		}
	}
	return problems, len(proxies)
}

func (p *Params) changedProxies(set *series.Set) (problems []string, examined int) {
	if !p.isComplete(set) {
		return nil, 0
	}
	visitPushes(set, func(change unrelatedChange, responses map[*series.ProxyHistory][]series.XDSUpdate) {
		examined += len(set.XDS.Proxies)
		for proxy, updates := range responses {
			if slices.ContainsFunc(updates, func(u series.XDSUpdate) bool { return len(u.Changed)+len(u.Removed) > 0 }) {
				problems = append(problems, proxy.Name+" after "+change.title)
			}
		}
	})
	slices.Sort(problems)
	return problems, examined
}

// countSeries returns the name of the series that holds a guard's number of problems.
func countSeries(guard string) string { return "problems." + guard }

func guards(limits map[string]float64) []judge.Guard {
	guard := func(id, title, unit, noun string) judge.Guard {
		return judge.Guard{ID: id, Title: title, Unit: unit, Sentence: guardDescriptions[id], Series: countSeries(id), Limit: limits[id],
			Impact: func(peak judge.Peak) judge.Impact {
				object := plural.Count(int(peak.Value), noun)
				if peak.Text != "" {
					object += " (" + peak.Text + ")"
				}
				return judge.Impact{Verb: judge.VerbCause, Object: object, Cumulative: true}
			}}
	}
	return []judge.Guard{
		guard(guardRejected, "Rejected resources", "rejections", "rejection"),
		guard(guardInvalid, "Invalid proxy configuration", "errors", "validation error"),
	}
}

// countProblems returns the guards' series. One has no points if the run ended too early to count.
func (p *Params) countProblems(set *series.Set) []*series.Series {
	rejected := &series.Series{Name: countSeries(guardRejected), Unit: "rejections"}
	invalid := &series.Series{Name: countSeries(guardInvalid), Unit: "errors"}
	count := func(problems []string) []series.Point {
		return []series.Point{{Time: set.XDS.Synced[stepConnect],
			Value: series.Value{Num: float64(len(problems)), Text: suggest.List(problems, listedNames)}}}
	}
	if isConfigured(set) && len(set.XDS.Proxies) > 0 {
		invalid.Points = count(p.validationErrors(set))
	}
	if isConfigured(set) && hasSucceeded(set, stepValidate) {
		rejected.Points = count(lists.Map(rejections(set), xdsgate.DescribeRejection))
	}
	return []*series.Series{rejected, invalid}
}

// validationErrors returns the distinct defects in the configuration of all proxy versions.
func (p *Params) validationErrors(set *series.Set) (out []string) {
	for _, version := range slices.Concat([]string{""}, p.ProxyVersions) {
		for _, problem := range xdsgate.Validate(configOf(set, version)) {
			out = append(out, problem.String())
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// summarize reports the pushes and the sizes of the configuration, which only a comparison can judge.
func (p *Params) summarize(set *series.Set, _ []judge.GuardResult) judge.Summary {
	if !isConfigured(set) {
		return judge.Summary{}
	}
	table := &judge.Table{Title: "Pushes and configuration size", Head: []string{"measure", "result"}}
	for _, push := range pushes(set) {
		table.Rows = append(table.Rows, []string{"Proxies pushed to after " + push.Change,
			fmt.Sprintf("%d of %d", len(push.Proxies), len(p.Inventory.Proxies))})
	}
	largest, largestBytes := "", 0
	for _, proxy := range set.XDS.Proxies {
		if size := proxy.ConfigAt(set.XDS.Synced[stepConnect]).Bytes(); size > largestBytes || size == largestBytes && proxy.Name < largest {
			largest, largestBytes = proxy.Name, size
		}
	}
	if largest != "" {
		table.Rows = append(table.Rows, []string{"Largest configuration", fmt.Sprintf("%.0f kB (%s)", float64(largestBytes)/1000, largest)})
	}
	return judge.Summary{Table: table}
}
