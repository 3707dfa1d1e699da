package plan

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

const requestsAssignment = scenario.RequestsParam + "=true"

// SendsRequests reports whether the overrides turn on the parameter requests.
func (o *Overrides) SendsRequests() bool {
	return slices.Contains(o.ParamAssignments, requestsAssignment)
}

// SendRequests sets the parameter requests, as the flag --requests does.
func (o *Overrides) SendRequests() {
	o.ParamAssignments = append(o.ParamAssignments, requestsAssignment)
	if o.FlagNameByParam == nil {
		o.FlagNameByParam = map[string]string{}
	}
	o.FlagNameByParam[scenario.RequestsParam] = "--requests"
}

// checkRequestsWithoutParam decides on requests=value for a drill in which no scenario has that parameter.
// A scenario with guards on requests always sends them to real pods, so it needs no parameter there.
func checkRequestsWithoutParam(drill, value string, guards []string, on cluster.Capabilities) error {
	var senders []string
	for _, s := range scenarios.All() {
		if _, ok := s.Defaults().(scenario.RequestSender); ok {
			senders = append(senders, s.Name)
		}
	}
	use := "use one of the scenarios " + strings.Join(senders, ", ")
	switch sendsToRealPods := slices.Contains(guards, judge.ErrorsGuard); {
	case sendsToRealPods && on.Has(cluster.CapabilityTraffic) && value == "true":
		return nil
	case sendsToRealPods:
		return fmt.Errorf("--requests: %s sends requests only to real pods, and always does; use --provider %s, or %s",
			drill, cluster.ProviderKind, use)
	}
	return fmt.Errorf("--requests: %s cannot send requests; %s", drill, use)
}

// prepareRequests adapts parameters that ask for real requests to the cluster. Real pods get requests
// without Traefik, so the parameter is cleared for them.
func prepareRequests(params any, on cluster.Capabilities, from paramOrigins) error {
	sender, ok := params.(scenario.RequestSender)
	if !ok || !sender.RequestSettings().UsesTraefik {
		return nil
	}
	if err := sender.RequestSettings().Check(); err != nil {
		return err
	}
	if on.Has(cluster.CapabilityTraffic) {
		scenario.AssignParam(params, scenario.RequestsParam, false)
		return nil
	}
	// The sample Rollouts scale down after a second or two to save time. Requests would fail only because
	// of that. A user's manifest replaces these values later.
	for _, param := range []string{"scaleDownDelaySeconds", "abortScaleDownDelaySeconds"} {
		if _, isGiven := from[param]; !isGiven && slices.Contains(scenario.ParamNames(params), param) {
			safe := int(timescale.MinForProxy(timescale.ScaleDownDelay, sender.RequestSettings()).Seconds())
			scenario.AssignParam(params, param, max(safe, scenario.ParamValue(params, param).(int)))
		}
	}
	return nil
}
