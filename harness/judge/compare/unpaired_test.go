package compare

import (
	"strings"
	"testing"
)

func TestUnpairedCellListsDifferences(t *testing.T) {
	t.Parallel()
	manifest := `{"subject": {"rollout": "` + strings.Repeat("x", maxValueBytes) + `"}}`
	for _, c := range []struct{ own, other, want string }{
		{`{"replicas": 3, "routing": "none"}`, `{"replicas": 5, "routing": "none"}`, "replicas (3 here, 5 in B)"},
		{`{"rollout": "web.yaml"}`, `{}`, "rollout (web.yaml here, unset in B)"},
		{manifest, `{}`, "subject"},
	} {
		if got := strings.Join(differing(CellID{Params: []byte(c.own)}, CellID{Params: []byte(c.other)}, "B"), "; "); got != c.want {
			t.Errorf("%s against %s: %q, want %q", c.own, c.other, got, c.want)
		}
	}
}
