package xdsgate

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/recording"
)

func TestUncomparedPatches(t *testing.T) {
	t.Parallel()
	withFilter := func(patches string, rejections ...recording.XDSRejection) *Side {
		s := side()
		s.Objects = append(s.Objects, object("EnvoyFilter", "edge", "configPatches: ["+patches+"]"))
		s.Rejections = rejections
		return s
	}
	const (
		applied = "{applyTo: HTTP_ROUTE, patch: {operation: MERGE, value: {route: {timeout: 7s}}}}"
		unused  = "{applyTo: HTTP_ROUTE, patch: {operation: MERGE, value: {route: {timeout: 9s}}}}"
		removal = "{applyTo: HTTP_ROUTE, patch: {operation: REMOVE}}"
	)
	uncounted := recording.XDSRejection{Source: recording.RejectedInMetric, Kind: "EnvoyFilter", Namespace: "shop", Name: "edge",
		Message: "no HTTP_ROUTE patch applied to any proxy"}
	for name, c := range map[string]struct {
		before, after *Side
		want          []string
	}{
		"all apply": {withFilter(applied), withFilter(applied), nil},
		"one of two": {withFilter(applied + "," + unused), withFilter(applied + "," + unused),
			[]string{"EnvoyFilter shop/edge, patch 2 (MERGE HTTP_ROUTE): no effect on any proxy of either side"}},
		"istiod reports it too": {withFilter(unused, uncounted), withFilter(unused, uncounted),
			[]string{"EnvoyFilter shop/edge, patch 1 (MERGE HTTP_ROUTE): no effect on any proxy of either side"}},
		"a removal": {withFilter(removal, uncounted), withFilter(removal, uncounted),
			[]string{"EnvoyFilter shop/edge: no HTTP_ROUTE patch applied to any proxy"}},
		"a removal that stops applying is a finding": {withFilter(removal), withFilter(removal, uncounted), nil},
		"so is a lost patch":                         {side(), side(`"-- tag"`, `"-- other"`), nil},
		"the bootstrap": {side(), withFilter("{applyTo: BOOTSTRAP, patch: {operation: MERGE}}"),
			[]string{"EnvoyFilter shop/edge, patch 1 (MERGE BOOTSTRAP): a proxy's bootstrap is not recorded"}},
	} {
		if got := must(Decide(c.before, c.after, Options{})).UncomparedPatches; !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
