package analysis

import (
	"fmt"
	"strings"
	"testing"
)

func TestInvalidRecordingRulesAreRefused(t *testing.T) {
	const other = "\n---\napiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata: {name: other}\n" +
		"spec: {groups: [{interval: soon, rules: [{record: 'a:b', expr: up}]}]}"
	for _, c := range []struct{ name, old, edited, want string }{
		{"interval", "interval: 20s", "interval: soon", `the interval of a group is "soon"`},
		{"type", "interval: 20s", "interval: 20", "interval"},
		{"rule behind a rule", "(rate(response_total[1m]))", "(rate(", "reads service:responses:rate1m"},
		{"object that no query needs", "expr: up == 0}", "expr: up == 0}" + other, ""},
	} {
		p, err := loadFile(t, "recording-rule", c.old, c.edited)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		err = p.checkInferred()
		got := fmt.Sprint(err)
		isExplained := strings.Contains(got, "PrometheusRule monitoring/services in ") && strings.Contains(got, c.want)
		if c.want == "" && err != nil || c.want != "" && !isExplained {
			t.Errorf("%s: got %v, expected %q", c.name, err, c.want)
		}
	}
}
