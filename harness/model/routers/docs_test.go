package routers

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// markdown returns the table of behaviors and the table of sources.
func markdown() (behaviors, sources string) {
	effects := map[Effect]string{LosesShare: "its share fails", LosesAll: "**all requests fail**", FallsBack: "its share goes to stable"}
	defaultBackend := Of(NGINX).WithDefaultBackend()
	defaultBackend.Title += " with `default-backend`"
	serviceUpstream := Of(NGINX).WithServiceUpstream()
	serviceUpstream.Title += " with `service-upstream`"
	seen := map[string]bool{}
	for _, r := range append(table[:len(table):len(table)], defaultBackend, serviceUpstream, Of(Traefik).WithoutEmptyServices(), ThroughTraefik(NGINX)) {
		behaviors += fmt.Sprintf("| %s | %s | %s | %g s |\n", r.Title, effects[r.EmptyStable.Effect], effects[r.EmptyCanary.Effect], r.Delay.Seconds())
		stable := "Empty stable"
		if r.EmptyStable == r.EmptyCanary {
			stable = "Empty Service"
		}
		var lines []string
		for _, s := range [][2]string{{stable, r.EmptyStable.Source}, {"Empty canary", r.EmptyCanary.Source}, {"Delay", r.DelaySource}} {
			if !seen[s[1]] {
				seen[s[1]] = true
				lines = append(lines, s[0]+", "+s[1]+".")
			}
		}
		sources += fmt.Sprintf("| %s | %s |\n", r.Title, strings.Join(lines, " "))
	}
	return behaviors, sources
}

func TestDocsShowTheTable(t *testing.T) {
	const page = "../../../docs/routers.md"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	behaviors, sources := markdown()
	for _, rows := range []string{behaviors, sources} {
		if !strings.Contains(string(text), "---|\n"+rows+"\n") {
			t.Errorf("%s must have a table with exactly these rows:\n%s", page, rows)
		}
	}
}

func TestDocsShowThePodBalancers(t *testing.T) {
	text, err := os.ReadFile("../../../docs/routers.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range []PodBalancer{ALBWithIPTargets, NLBWithIPTargets, BoundTargetGroup, GKEEndpointGroup} {
		row := fmt.Sprintf("| %s | %s. | %g s, %s. |", b.Title, b.Source, b.Delay.Seconds(), b.DelaySource)
		if !strings.Contains(string(text), row) {
			t.Errorf("docs/routers.md must have the row:\n%s", row)
		}
	}
}
