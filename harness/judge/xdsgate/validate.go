package xdsgate

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	tcpproxyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/tcp_proxy/v3"
	"google.golang.org/protobuf/proto"

	"reckon.dev/reckon/harness/judge/xdsdiff"
	"reckon.dev/reckon/harness/util/lists"
)

// The values of Problem.Rule.
const (
	ruleSchema          = "schema"
	ruleDuplicateMatch  = "duplicate-filter-chain"
	ruleDuplicateDomain = "duplicate-domain"
	ruleWeights         = "weights"
	ruleMissingCluster  = "missing-cluster"
)

// bootstrapClusters are defined in a proxy's bootstrap file, so istiod does not send them.
var bootstrapClusters = []string{"agent", "prometheus_stats", "sds-grpc", "xds-grpc", "zipkin"}

// Problem is a defect in one xDS resource, on all proxies that have it.
type Problem struct {
	Kind     xdsdiff.Kind `json:"kind"`
	Resource string       `json:"resource"`
	// Rule names the kind of defect, such as "duplicate-domain".
	Rule    string   `json:"rule"`
	Message string   `json:"message"`
	Proxies []string `json:"proxies"`
}

func (p Problem) String() string { return string(p.Kind) + " " + p.Resource + ": " + p.Message }

// Validate returns the defects for which Envoy would reject a resource or fail requests, in a
// deterministic order. It finds only some of them, because no Envoy runs.
func Validate(config xdsdiff.Config) []Problem { return newInspector(nil).validate(config) }

func (in *inspector) validate(config xdsdiff.Config) []Problem {
	byText := map[string]*Problem{}
	for _, proxy := range slices.Sorted(maps.Keys(config)) {
		add := func(r *xdsdiff.Resource, d defect) {
			p := &Problem{Kind: r.Kind, Resource: r.Name, Rule: d.rule, Message: d.message}
			p = cmp.Or(byText[p.String()], p)
			byText[p.String()] = p
			if n := len(p.Proxies); n == 0 || p.Proxies[n-1] != proxy {
				p.Proxies = append(p.Proxies, proxy)
			}
		}
		clusters := map[string]bool{}
		for _, r := range config[proxy] {
			if r.Kind == xdsdiff.Cluster {
				clusters[r.Name] = true
			}
		}
		for _, r := range config[proxy] {
			found := in.inspect(r)
			for _, d := range found.defects {
				add(r, d)
			}
			for _, name := range found.clusters {
				if !clusters[name] && !slices.Contains(bootstrapClusters, name) && !isPort80Fallback(r, name, clusters) {
					add(r, defect{ruleMissingCluster, "sends traffic to the cluster " + name + ", which does not exist"})
				}
			}
		}
	}
	var out []Problem
	for _, text := range slices.Sorted(maps.Keys(byText)) {
		out = append(out, *byText[text])
	}
	return out
}

// isPort80Fallback reports whether a missing cluster is that of a Service without a port 80. istiod adds
// its VirtualService to the routes for port 80 anyway (buildSidecarVirtualHostsForVirtualService in
// pilot/pkg/networking/core/route/route.go). No client of such a Service uses them, and the routes for its
// real ports are validated.
func isPort80Fallback(r *xdsdiff.Resource, missing string, clusters map[string]bool) bool {
	destination, ok := strings.CutPrefix(missing, "outbound|80|")
	if !ok || r.Name != "80" {
		return false
	}
	for name := range clusters {
		if strings.HasPrefix(name, "outbound|") && strings.HasSuffix(name, "|"+destination) {
			return true
		}
	}
	return false
}

func (s *inspection) addDefect(rule, format string, args ...any) {
	s.defects = append(s.defects, defect{rule, fmt.Sprintf(format, args...)})
}

// listIndex matches the positions in a message of ValidateAll. They are dropped, so that a problem
// stays the same when an element is inserted before it.
var listIndex = regexp.MustCompile(`\[\d+\]`)

// checkSchema applies the constraints that Envoy's API declares.
func (s *inspection) checkSchema(m proto.Message) {
	if v, ok := m.(interface{ ValidateAll() error }); ok {
		s.addSchemaError(v.ValidateAll())
	}
}

// addSchemaError adds one defect for each innermost cause of err.
func (s *inspection) addSchemaError(err error) {
	if multiple, ok := err.(interface{ AllErrors() []error }); ok {
		for _, one := range multiple.AllErrors() {
			s.addSchemaError(one)
		}
	} else if nested, ok := err.(interface{ Cause() error }); ok && nested.Cause() != nil {
		s.addSchemaError(nested.Cause())
	} else if err != nil {
		s.addDefect(ruleSchema, "%s", listIndex.ReplaceAllString(err.Error(), ""))
	}
}

// check applies the rules that Envoy implements in code to one message, and collects its clusters.
func (s *inspection) check(m proto.Message) {
	switch m := m.(type) {
	case *listenerv3.Listener:
		s.checkFilterChains(m)
	case *routev3.RouteConfiguration:
		seen := map[string]bool{}
		for _, host := range m.GetVirtualHosts() {
			for _, domain := range host.GetDomains() {
				domain = strings.ToLower(domain)
				if seen[domain] {
					s.addDefect(ruleDuplicateDomain, "lists the domain %s more than once", domain)
				}
				seen[domain] = true
			}
		}
	case *routev3.Route:
		s.addCluster(m.GetRoute().GetCluster())
		if weighted := m.GetRoute().GetWeightedClusters(); weighted != nil {
			var sum uint64
			for _, c := range weighted.GetClusters() {
				if weight := c.GetWeight().GetValue(); weight > 0 {
					sum += uint64(weight)
					s.addCluster(c.GetName())
				}
			}
			if sum == 0 || sum > math.MaxUint32 {
				s.addDefect(ruleWeights, "the weights of the route %q add up to %d", m.GetName(), sum)
			}
		}
	case *tcpproxyv3.TcpProxy:
		s.addCluster(m.GetCluster())
		for _, c := range m.GetWeightedClusters().GetClusters() {
			s.addCluster(c.GetName())
		}
	}
}

func (s *inspection) addCluster(name string) {
	if name != "" {
		s.clusters = append(s.clusters, name)
	}
}

// checkFilterChains finds two filter chains that match the same connection equally well. A chain
// matches each combination of the values in its lists, so a partial overlap is a conflict too.
func (s *inspection) checkFilterChains(l *listenerv3.Listener) {
	if l.GetFilterChainMatcher() != nil {
		return // Envoy then ignores the matches of the chains.
	}
	owners := map[string]int{}
	for i, chain := range l.GetFilterChains() {
		for _, combination := range matchCombinations(chain.GetFilterChainMatch()) {
			if owner, taken := owners[combination]; taken && owner != i {
				s.addDefect(ruleDuplicateMatch, "has several filter chains that match%s", cmp.Or(combination, " every connection"))
				break
			}
			owners[combination] = i
		}
	}
}

// matchCombinations returns texts such as " port=80 destination=10.0.0.1/32".
func matchCombinations(m *listenerv3.FilterChainMatch) []string {
	out := []string{""}
	expand := func(name string, values ...string) {
		if len(values) == 0 || values[0] == "" {
			return
		}
		var longer []string
		for _, prefix := range out {
			for _, value := range values {
				longer = append(longer, prefix+" "+name+"="+value)
			}
		}
		out = longer
	}
	cidr := func(r *corev3.CidrRange) string {
		return fmt.Sprint(r.GetAddressPrefix(), "/", r.GetPrefixLen().GetValue())
	}
	if port := m.GetDestinationPort(); port != nil {
		expand("port", fmt.Sprint(port.GetValue()))
	}
	expand("destination", lists.Map(m.GetPrefixRanges(), cidr)...)
	expand("sni", m.GetServerNames()...)
	expand("transport", m.GetTransportProtocol())
	expand("alpn", m.GetApplicationProtocols()...)
	expand("direct-source", lists.Map(m.GetDirectSourcePrefixRanges(), cidr)...)
	if m.GetSourceType() != listenerv3.FilterChainMatch_ANY {
		expand("source-type", m.GetSourceType().String())
	}
	expand("source", lists.Map(m.GetSourcePrefixRanges(), cidr)...)
	expand("source-port", lists.Map(m.GetSourcePorts(), func(port uint32) string { return fmt.Sprint(port) })...)
	return out
}
