package cli

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
)

func TestChooseCluster(t *testing.T) {
	t.Parallel()
	up := func(name string) cluster.Summary { return cluster.Summary{Name: name, Detached: true} }
	of := func(name string) cluster.Summary { return cluster.Summary{Name: name} } // belongs to a running drill
	for name, c := range map[string]struct {
		clusters []cluster.Summary
		args     string
		want     string
		err      string
	}{
		"the one that is named":    {clusters: []cluster.Summary{up("a"), up("b")}, args: "b", want: "b"},
		"that of a run, by name":   {clusters: []cluster.Summary{up("a"), of("run")}, args: "run", want: "run"},
		"the only one":             {clusters: []cluster.Summary{of("run"), up("a")}, want: "a"},
		"none, of several":         {clusters: []cluster.Summary{up("a"), up("b")}, err: "several clusters exist; name one of a, b"},
		"none, where only runs go": {clusters: []cluster.Summary{of("run")}, err: "no cluster started by `reckon cluster up` was found"},
		"none of that name": {clusters: []cluster.Summary{up("mine")}, args: "mime",
			err: `"mime", did you mean "mine"?; see reckon cluster list`},
	} {
		got, err := chooseCluster(c.clusters, strings.Fields(c.args))
		if got.Name != c.want || c.err == "" && err != nil || !strings.Contains(fmt.Sprint(err), c.err) {
			t.Errorf("%s: %q, %v", name, got.Name, err)
		}
	}
}
