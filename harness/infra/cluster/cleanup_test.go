package cluster_test

import (
	"errors"
	"fmt"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
)

func TestCleanupError(t *testing.T) {
	t.Parallel()
	cause := errors.New("docker rm: no answer")
	inner := &cluster.CleanupError{Resources: "cluster c", CleanupCommand: "reckon cluster down c", Err: cause}
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"a plain error becomes one": {cause,
			"cleanup failed and left cluster x behind (run `reckon clean` to remove it): docker rm: no answer"},
		"one that knows better is kept": {fmt.Errorf("starting: %w", inner),
			"starting: cleanup failed and left cluster c behind (run `reckon cluster down c` to remove it): docker rm: no answer"},
		"one among other errors is kept":    {errors.Join(errors.New("interrupted"), inner), "interrupted\n" + inner.Error()},
		"without an error nothing is left ": {nil, ""},
	} {
		got := cluster.WrapCleanupError("cluster x", c.err)
		if c.want == "" {
			if got != nil || cluster.AsCleanupError(got) != nil {
				t.Errorf("%s: %v", name, got)
			}
			continue
		}
		if got == nil || got.Error() != c.want || cluster.AsCleanupError(got) == nil || !errors.Is(got, cause) {
			t.Errorf("%s\n got %v\nwant %s", name, got, c.want)
		}
	}
}
