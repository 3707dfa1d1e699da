package istioconfig

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// ErrIncomplete reports a recording that ends before the script does. It cannot be compared.
var ErrIncomplete = errors.New("the run ended before istiod's configuration, rejections and pushes were recorded")

// ReadSide returns what a run of istio-config recorded, as one side of a comparison. The series are
// those of the judged run.
func ReadSide(h recording.Header, set *series.Set) (*xdsgate.Side, error) {
	if h.Scenario != Name {
		return nil, fmt.Errorf("the recording is of scenario %s, expected %s", h.Scenario, Name)
	}
	var p Params
	if err := json.Unmarshal(h.Params, &p); err != nil {
		return nil, fmt.Errorf("parameters in the recording's header: %w", err)
	}
	if p.Inventory == nil {
		return nil, upgrades.ErrNoInventory
	}
	if !p.isComplete(set) {
		return nil, ErrIncomplete
	}
	side := &xdsgate.Side{Config: configOf(set, ""), Rejections: rejections(set), Pushes: pushes(set)}
	side.MeshConfig = p.Inventory.Settings.MeshConfig
	if side.MeshConfig == nil {
		side.MeshConfig, _ = p.Inventory.Settings.Values["meshConfig"].(map[string]any)
	}
	if len(p.ProxyVersions) > 0 {
		side.OldProxyConfig = configOf(set, p.ProxyVersions[0])
	}
	for _, proxy := range p.Inventory.Proxies {
		side.Proxies = append(side.Proxies, proxy.Name)
	}
	for _, o := range p.omissions(set) {
		side.NotLoaded = append(side.NotLoaded, xdsgate.Omission(o))
	}
	for _, o := range p.Inventory.Objects {
		spec, err := json.Marshal(o.Content.Object["spec"])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", o, err)
		}
		side.Objects = append(side.Objects, xdsdiff.Object{Source: sourceOf(o), Spec: spec})
	}
	return side, nil
}

func sourceOf(o usermesh.Object) xdsdiff.Source {
	source := xdsdiff.Source{Kind: o.Content.GetKind(), Namespace: o.Content.GetNamespace(), Name: o.Content.GetName(), File: o.Location}
	if i := strings.LastIndex(o.Location, ":"); i >= 0 {
		if line, err := strconv.Atoi(o.Location[i+1:]); err == nil {
			source.File, source.Line = o.Location[:i], line
		}
	}
	return source
}

// isConfigured reports whether the recording reaches the moment at which all proxies had their configuration.
func isConfigured(set *series.Set) bool { return isSynced(set, stepConnect) }

func isSynced(set *series.Set, step string) bool {
	if set.XDS == nil {
		return false
	}
	_, ok := set.XDS.Synced[step]
	return ok
}

func hasSucceeded(set *series.Set, name string) bool {
	step := set.Step(name)
	return step != nil && step.Ended && step.Error == ""
}

// isComplete reports whether the recording has the results of all steps that apply to the mesh.
func (p *Params) isComplete(set *series.Set) bool {
	if len(set.Faults) > 0 || !isConfigured(set) || !hasSucceeded(set, stepValidate) {
		return false
	}
	rejected := map[string]bool{}
	for _, r := range apiRejections(set) {
		rejected[xdsgate.RejectedObject(r)] = true
	}
	return !slices.ContainsFunc(unrelatedChanges, func(c unrelatedChange) bool {
		return !isSynced(set, c.step) && (c.isNew || slices.ContainsFunc(p.Inventory.Objects, func(o usermesh.Object) bool {
			return o.Content.GetKind() == c.kind && !rejected[o.String()]
		}))
	})
}

// configOf returns the configuration of the proxies that connected as version, before any unrelated change.
func configOf(set *series.Set, version string) xdsdiff.Config {
	config, shared := xdsdiff.Config{}, map[*recording.XDSResource]*xdsdiff.Resource{}
	for _, proxy := range set.XDS.Proxies {
		if proxy.Name != proxyName(proxy.Class, version) {
			continue
		}
		var resources []*xdsdiff.Resource
		for _, byName := range proxy.ConfigAt(set.XDS.Synced[stepConnect]) {
			for _, r := range byName {
				if shared[r] == nil {
					shared[r] = &xdsdiff.Resource{Kind: xdsdiff.Kind(r.Type), Name: r.Name, Data: r.Body}
				}
				resources = append(resources, shared[r])
			}
		}
		slices.SortFunc(resources, func(a, b *xdsdiff.Resource) int {
			return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
		})
		if len(resources) > 0 {
			config[proxy.Class] = resources
		}
	}
	return config
}

// visitPushes calls visit for each unrelated change that the run made, with the responses that it caused by proxy.
func visitPushes(set *series.Set, visit func(unrelatedChange, map[*series.ProxyHistory][]series.XDSUpdate)) {
	from := set.XDS.Synced[stepConnect]
	for _, change := range unrelatedChanges {
		to, ok := set.XDS.Synced[change.step]
		if !ok {
			continue
		}
		responses := map[*series.ProxyHistory][]series.XDSUpdate{}
		for _, proxy := range set.XDS.Proxies {
			if updates := proxy.Responses(from, to); len(updates) > 0 {
				responses[proxy] = updates
			}
		}
		visit(change, responses)
		from = to
	}
}

// pushes returns the proxies of istiod's own version that each unrelated change was pushed to.
func pushes(set *series.Set) (out []xdsgate.Push) {
	visitPushes(set, func(change unrelatedChange, responses map[*series.ProxyHistory][]series.XDSUpdate) {
		push := xdsgate.Push{Change: change.title}
		for proxy := range responses {
			if proxy.Name == proxy.Class {
				push.Proxies = append(push.Proxies, proxy.Class)
			}
		}
		slices.Sort(push.Proxies)
		out = append(out, push)
	})
	return out
}

// rejectedByAPIServer is the source of a rejection by the schema of a CRD or of a built-in kind.
const rejectedByAPIServer recording.RejectionSource = "api-server"

// apiRejections returns the objects that the API server rejected, sorted.
func apiRejections(set *series.Set) (out []recording.XDSRejection) {
	logged, err := set.Get(upgrades.SeriesRejected)
	if err != nil {
		return nil
	}
	for _, point := range logged.Points {
		r := recording.XDSRejection{Source: rejectedByAPIServer}
		object, message, _ := strings.Cut(point.Value.Text, ": ")
		r.Kind, r.Name, _ = strings.Cut(object, " ")
		if namespace, name, ok := strings.Cut(r.Name, "/"); ok {
			r.Namespace, r.Name = namespace, name
		}
		r.Message = message
		out = append(out, r)
	}
	slices.SortFunc(out, func(a, b recording.XDSRejection) int {
		return cmp.Compare(xdsgate.RejectedObject(a), xdsgate.RejectedObject(b))
	})
	return out
}

// rejections returns what the API server and istiod rejected or ignored.
func rejections(set *series.Set) []recording.XDSRejection {
	return slices.Concat(apiRejections(set), set.XDS.Rejections)
}

// omissions returns everything that istiod never saw: what planning left out, and what the API server rejected.
func (p *Params) omissions(set *series.Set) []usermesh.Omission {
	out, rejected := slices.Clone(p.Inventory.NotLoaded), map[string]string{}
	for _, r := range apiRejections(set) {
		rejected[xdsgate.RejectedObject(r)] = r.Message
	}
	for _, o := range p.Inventory.Objects {
		if message, ok := rejected[o.String()]; ok {
			out = append(out, usermesh.Omission{Object: o.String(), Location: o.Location, Reason: "the API server rejected it: " + message})
		}
	}
	return out
}
