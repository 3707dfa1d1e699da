package trust

import (
	"strings"
	"testing"
)

// FuzzTrustFile checks that no file trusts a cluster without identifying it and limiting the access.
func FuzzTrustFile(f *testing.F) {
	f.Add("apiVersion: reckon/v1\nkind: Trust\nclusters:\n- {context: a, server: 'https://a', ca: 'sha256:1', uid: u, " +
		"namespaces: [shop], tier: evict, maxEvictPercent: 50, expires: '2030-01-01'}\n")
	f.Fuzz(func(t *testing.T, text string) {
		clusters, err := parse("trust.yaml", []byte(text))
		if err != nil && !strings.HasPrefix(err.Error(), "trust.yaml") {
			t.Errorf("the error does not name the file: %v", err)
		}
		for _, c := range clusters {
			if c.Server == "" || c.CAFingerprint == "" || c.KubeSystemUID == "" || len(c.Namespaces) == 0 || c.MaxEvictPercent > 100 {
				t.Errorf("accepted %+v", c)
			}
		}
	})
}
