package routing

import (
	"testing"

	"reckon.dev/reckon/harness/model/routers"
)

func TestOnlyRetriesHideAStoppedApplication(t *testing.T) {
	t.Parallel()
	pools := []pool{{percent: 100, serving: 3, refusing: 1}}
	for kind, want := range map[routers.Kind]float64{routers.Istio: 25, routers.NGINX: 0} {
		if got, _ := (balancer{router: routers.Of(kind)}).failedPercent(pools); got != want {
			t.Errorf("%s: %g %% of the requests fail, want %g", kind, got, want)
		}
	}
}
