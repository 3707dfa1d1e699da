package trust_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"reckon.dev/reckon/harness/workflow/live/trust"
)

var watchShop = trust.AccessRequest{Context: "stage", Namespace: "shop", Tier: trust.TierWatch}

func idToken(expires time.Time) string {
	return "e30." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, expires.Unix())) + ".signature"
}

func TestRefreshedOIDCTokensAreUsedAndSaved(t *testing.T) {
	t.Parallel()
	fresh := idToken(time.Now().Add(24 * time.Hour))
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/token" {
			fmt.Fprintf(w, `{"access_token":"a","id_token":%q,"refresh_token":"rotated"}`, fresh)
			return
		}
		fmt.Fprintf(w, `{"token_endpoint":"http://%s/token"}`, r.Host)
	}))
	t.Cleanup(issuer.Close)
	s := newServer(t, "stage-uid")
	p := trusted(t, s, nil)
	file := kubeconfig(t, s, func(config *api.Config) {
		config.AuthInfos["u"] = &api.AuthInfo{AuthProvider: &api.AuthProviderConfig{Name: "oidc", Config: map[string]string{
			"idp-issuer-url": issuer.URL, "client-id": "kubectl", "id-token": idToken(time.Unix(1, 0)), "refresh-token": "first",
		}}}
	})
	// The tokens belong in the file that defines the user, which need not be the first.
	p.Kubeconfig, p.Getenv = "", env(map[string]string{"KUBECONFIG": filepath.Join(t.TempDir(), "missing") +
		string(filepath.ListSeparator) + file})
	if _, err := p.OpenTrustedCluster(t.Context(), now, watchShop); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(s.requests, []string{"GET /api/v1/namespaces/kube-system Bearer " + fresh}) {
		t.Errorf("requests: %q", s.requests)
	}
	saved, err := clientcmd.LoadFromFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got := saved.AuthInfos["u"].AuthProvider.Config; got["id-token"] != fresh || got["refresh-token"] != "rotated" {
		t.Errorf("the kubeconfig has %v", got)
	}
}

// unhurriedLogin is an auth provider that fails if the request's time limit is already running.
type unhurriedLogin struct{ base http.RoundTripper }

func (unhurriedLogin) Login() error { return nil }

func (unhurriedLogin) WrapTransport(base http.RoundTripper) http.RoundTripper {
	return unhurriedLogin{base}
}

func (l unhurriedLogin) RoundTrip(req *http.Request) (*http.Response, error) {
	if deadline, limited := req.Context().Deadline(); limited {
		return nil, fmt.Errorf("the login must finish within %s", time.Until(deadline))
	}
	return l.base.RoundTrip(req)
}

func init() {
	err := rest.RegisterAuthProviderPlugin("unhurried",
		func(string, map[string]string, rest.AuthProviderConfigPersister) (rest.AuthProvider, error) {
			return unhurriedLogin{}, nil
		})
	if err != nil {
		panic(err)
	}
}

func TestALoginHasNoTimeLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t, "stage-uid")
	p := trusted(t, s, nil)
	p.Kubeconfig = kubeconfig(t, s, func(config *api.Config) {
		config.AuthInfos["u"] = &api.AuthInfo{AuthProvider: &api.AuthProviderConfig{Name: "unhurried"}}
	})
	if _, err := p.OpenTrustedCluster(t.Context(), now, watchShop); err != nil {
		t.Error(err)
	}
}

func TestASilentServerTimesOut(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	t.Cleanup(s.Close)
	client, err := rest.HTTPClientFor(trust.WithResponseTimeout(&rest.Config{Host: s.URL}, time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Get(s.URL); err == nil || !strings.Contains(err.Error(), "the server did not respond within 1ms") {
		t.Errorf("error %v", err)
	}
}
