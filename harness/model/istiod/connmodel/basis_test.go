package connmodel

import (
	"strings"
	"testing"
)

func TestEveryFormulaCanBeCited(t *testing.T) {
	observed := map[Rule]bool{}
	for _, l := range Formulas() {
		if l.Rule == "" || l.Formula == "" || observed[l.Rule] {
			t.Errorf("%+v", l)
		}
		observed[l.Rule] = true
		for _, b := range l.Bases {
			if b.String() == "" || b.ReleaseTag == "" {
				t.Errorf("%s: %+v", l.Rule, b)
			}
		}
		if found, ok := FormulaFor(l.Rule); !ok || found.Formula != l.Formula {
			t.Errorf("%s is not found", l.Rule)
		}
	}
	if _, ok := FormulaFor("no such rule"); ok {
		t.Error("found a formula for an unknown rule")
	}
	floor, _ := FormulaFor(RuleBaselineCoV)
	if got := floor.String(); got != "connection model, floor: random choice leaves a CoV of sqrt((k-1)/N), "+
		"for k replicas and N connections; one sample varies by CoV/sqrt(2(k-1))" {
		t.Errorf("cited as %q", got)
	}
	rate, _ := FormulaFor(RuleSteadyReconnectRate)
	if got := rate.String(); !strings.HasSuffix(got,
		"[google.golang.org/grpc/internal/transport/http2_server.go:234 (v1.82.1), google.golang.org/grpc/internal/transport/http2_server.go:1490 (v1.82.1)]") {
		t.Errorf("cited as %q", got)
	}
}
