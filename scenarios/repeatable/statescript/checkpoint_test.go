package statescript

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
)

func TestWhatARestoreTranslates(t *testing.T) {
	t.Parallel()
	object := func(resource, name, uid, owner string) recording.Object {
		return recording.Object{Resource: resource, Name: name,
			Body: fmt.Appendf(nil, `{"metadata": {"uid": %q, "ownerReferences": [{"kind": %q}]}}`, uid, owner)}
	}
	saved := []recording.Object{
		object(recording.ResourceReplicaSets, "app-oldhash", "saved-set", KindRollout),
		object(recording.ResourcePods, "app-oldhash-x", "saved-pod", kindReplicaSet),
		object(recording.ResourcePods, "db-0", "saved-db", KindStatefulSet),
	}
	live := []recording.Object{object(recording.ResourceReplicaSets, "app-newhash", "live-set", KindRollout), saved[1]}
	tr := &translation{shift: time.Minute, fixed: []byte("restartAt: 2030-01-01T00:00:00Z")}
	tr.add("oldhash", "newhash")
	tr.renamePods(saved, "-1")
	tr.addIdentities(saved, live)
	for text, want := range map[string]string{
		`"app-oldhash" saved-set`: `"app-newhash" live-set`,
		`"app-oldhash-x"`:         `"app-oldhash-x-1"`,
		`"db-0"`:                  `"db-0"`,
		"2026-01-01T00:00:00Z":    "2026-01-01T00:01:00Z",
		"2030-01-01T00:00:00Z":    "2030-01-01T00:00:00Z",
	} {
		if got := string(tr.apply([]byte(text))); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	if got := tr.replace("saved-pod saved-db"); strings.Contains(got, "saved") {
		t.Errorf("got the UIDs %s, want new ones", got)
	}
}
