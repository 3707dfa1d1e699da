package xdsgate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"

	"reckon.dev/reckon/harness/judge/known"
	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// istiod reports only whether any patch of an EnvoyFilter applied. Whether a single patch applies is
// therefore read from the configuration: some element must contain the patch's value.

// patchTargets maps an EnvoyFilter's applyTo to the type of the patch's value.
var patchTargets = map[string]proto.Message{
	"LISTENER":            &listenerv3.Listener{},
	"LISTENER_FILTER":     &listenerv3.ListenerFilter{},
	"FILTER_CHAIN":        &listenerv3.FilterChain{},
	"NETWORK_FILTER":      &listenerv3.Filter{},
	"HTTP_FILTER":         &hcmv3.HttpFilter{},
	"ROUTE_CONFIGURATION": &routev3.RouteConfiguration{},
	"VIRTUAL_HOST":        &routev3.VirtualHost{},
	"HTTP_ROUTE":          &routev3.Route{},
	"CLUSTER":             &clusterv3.Cluster{},
}

// patch is one entry of an EnvoyFilter's configPatches.
type patch struct {
	source xdsdiff.Source
	// title is such as "patch 2 (MERGE HTTP_ROUTE)".
	title string
	// key is equal for patches that differ only in their match.
	key   string
	value protoreflect.Message
}

type patchSpec struct {
	ApplyTo string
	Match   struct {
		Cluster            struct{ Name string }
		RouteConfiguration struct {
			Vhost struct {
				Name  string
				Route struct{ Name string }
			}
		}
	}
	Patch struct {
		Operation string
		Value     json.RawMessage
	}
}

// patchSpecs returns the patches of an EnvoyFilter. It returns nil for another kind, and for a filter that
// cannot be parsed, which istiod's validation reports.
func patchSpecs(o xdsdiff.Object) []patchSpec {
	var spec struct{ ConfigPatches []patchSpec }
	if o.Kind != "EnvoyFilter" || json.Unmarshal(o.Spec, &spec) != nil {
		return nil
	}
	return spec.ConfigPatches
}

func (p patchSpec) action() string { return p.Patch.Operation + " " + p.ApplyTo }

// title names the patch at an index of configPatches.
func (p patchSpec) title(index int) string { return fmt.Sprintf("patch %d (%s)", index+1, p.action()) }

// parsePatches returns the patches that leave a value in the configuration.
func parsePatches(objects []xdsdiff.Object) []*patch {
	var out []*patch
	for _, o := range objects {
		for i, p := range patchSpecs(o) {
			if value := p.expectedValue(); value != nil {
				out = append(out, &patch{source: o.Source, title: p.title(i),
					key: fmt.Sprintln(o.Source, p.action(), string(p.Patch.Value)), value: value})
			}
		}
	}
	return out
}

// expectedValue returns what a patched element contains, or nil.
func (p patchSpec) expectedValue() protoreflect.Message {
	target := patchTargets[p.ApplyTo]
	if target == nil || p.Patch.Operation == "REMOVE" {
		return nil
	}
	value := target.ProtoReflect().New()
	options := protojson.UnmarshalOptions{DiscardUnknown: true, Resolver: lenientResolver{protoregistry.GlobalTypes}}
	if options.Unmarshal(p.Patch.Value, value.Interface()) != nil || proto.Size(value.Interface()) == 0 {
		return nil
	}
	// A merge keeps the name that it matches. That tells its target from others with the same value.
	vhost := p.Match.RouteConfiguration.Vhost
	name := map[string]string{"HTTP_ROUTE": vhost.Route.Name, "VIRTUAL_HOST": vhost.Name, "CLUSTER": p.Match.Cluster.Name}[p.ApplyTo]
	if field := value.Descriptor().Fields().ByName("name"); name != "" && !value.Has(field) &&
		strings.HasPrefix(p.Patch.Operation, "MERGE") {
		value.Set(field, protoreflect.ValueOfString(name))
	}
	return value
}

// lenientResolver reads an Any of an unknown type as empty, which leaves its type URL to compare.
type lenientResolver struct{ *protoregistry.Types }

func (r lenientResolver) FindMessageByURL(url string) (protoreflect.MessageType, error) {
	known, _ := r.Types.FindMessageByURL(url)
	return cmp.Or(known, (&emptypb.Empty{}).ProtoReflect().Type()), nil
}

// appliedPatches returns, by patch key, the proxies on which one of the patches has an effect.
func (in *inspector) appliedPatches(config xdsdiff.Config, patches []*patch) map[string][]string {
	out := map[string][]string{}
	for proxy, resources := range config {
		applied := map[*patch]bool{}
		for _, r := range resources {
			for _, p := range in.inspect(r).patches {
				applied[p] = true
			}
		}
		for _, p := range patches {
			if applied[p] {
				out[p.key] = append(out[p.key], proxy)
			}
		}
	}
	return out
}

// lostPatches returns a finding for each EnvoyFilter with a patch that had an effect before, is still
// in the manifests, and has no effect on any proxy in config.
func (c *comparison) lostPatches(config xdsdiff.Config) []Finding {
	before, after := c.appliedPatches(c.before.Config, c.patchesBefore), c.appliedPatches(config, c.patchesAfter)
	var out []Finding
	for _, p := range c.patchesAfter {
		proxies := slices.DeleteFunc(slices.Clone(before[p.key]), func(proxy string) bool { return len(config[proxy]) == 0 })
		if len(proxies) == 0 || len(after[p.key]) > 0 {
			continue
		}
		if len(out) == 0 || out[len(out)-1].Sources[0] != p.source {
			out = append(out, Finding{Class: Breaking, Check: CheckEnvoyFilter, Sources: []xdsdiff.Source{p.source}})
		}
		f := &out[len(out)-1]
		f.ID = known.NewID("envoyfilter", f.ID, p.key)
		f.Proxies = union(f.Proxies, proxies)
		f.Details = append(f.Details, p.title+" has no effect on any proxy")
		f.Summary = fmt.Sprintf("%s: %s no longer applies", p.source, p.title)
		if len(f.Details) > 1 {
			f.Summary = fmt.Sprintf("%s: %d patches no longer apply", p.source, len(f.Details))
		}
	}
	return out
}

// uncomparedPatches returns a sentence for each EnvoyFilter with patches that have no effect on any
// proxy of either side, and one for each with patches of the bootstrap, which istiod does not send.
func (c *comparison) uncomparedPatches() []string {
	before, after := c.appliedPatches(c.before.Config, c.patchesBefore), c.appliedPatches(c.after.Config, c.patchesAfter)
	var out []string
	report := func(source xdsdiff.Source, titles []string, reason string) {
		if len(titles) > 0 {
			out = append(out, fmt.Sprintf("%s, %s: %s", source, strings.Join(titles, ", "), reason))
		}
	}
	for _, o := range c.after.Objects {
		unapplied := lists.Filter(c.patchesAfter, func(p *patch) bool {
			return p.source == o.Source && len(before[p.key]) == 0 && len(after[p.key]) == 0
		})
		report(o.Source, lists.Map(unapplied, func(p *patch) string { return p.title }), "no effect on any proxy of either side")
		if len(unapplied) == 0 {
			out = append(out, c.unappliedInMetrics(o.ID())...)
		}
		var bootstrap []string
		for i, p := range patchSpecs(o) {
			if p.ApplyTo == "BOOTSTRAP" {
				bootstrap = append(bootstrap, p.title(i))
			}
		}
		report(o.Source, bootstrap, "a proxy's bootstrap is not recorded")
	}
	return out
}

// unappliedInMetrics returns the kinds of patches of an EnvoyFilter that both istiods did not count as
// applied. That also covers patches without a value, such as removals.
func (c *comparison) unappliedInMetrics(filter xdsdiff.Source) []string {
	return lists.Map(lists.Filter(c.after.Rejections, func(r recording.XDSRejection) bool {
		return isUnappliedFilter(r) && sourceOf(r) == filter && slices.Contains(c.before.Rejections, r)
	}), DescribeRejection)
}

// staleReferences returns a sentence for each EnvoyFilter that knows a renamed extension only by its old
// name. Such a patch can still apply and yet lose its effect, as when it disables the filter for a route.
func (c *comparison) staleReferences(change *xdsdiff.Change) []string {
	if !renamedExtension.matches(change) {
		return nil
	}
	var out []string
	for _, o := range c.after.Objects {
		for _, rename := range change.Occurrences {
			if o.Kind == "EnvoyFilter" && bytes.Contains(o.Spec, rename.Before) && !bytes.Contains(o.Spec, rename.After) {
				out = append(out, fmt.Sprintf("%s refers to the old name %s", o.Source, rename.Before))
			}
		}
	}
	return lists.Unique(out)
}
