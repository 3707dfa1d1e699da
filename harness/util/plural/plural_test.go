package plural

import "testing"

func TestOf(t *testing.T) {
	for noun, want := range map[string]string{"pod": "pods", "proxy": "proxies", "Gateway": "Gateways", "patch": "patches"} {
		if got := Of(noun); got != want {
			t.Errorf("Of(%q) = %q, want %q", noun, got, want)
		}
	}
}
