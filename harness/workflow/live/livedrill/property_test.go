package livedrill

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/clock"
	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// apiServer is a fake API server with one Rollout and two ReplicaSets. It accepts every patch.
type apiServer struct {
	*httptest.Server
	mu     sync.Mutex
	writes []string
	// lastBody is the body of the last write.
	lastBody string
}

const (
	oneRollout = `{"apiVersion":"argoproj.io/v1alpha1","kind":"Rollout","metadata":{"name":"checkout","namespace":"shop","uid":"u","resourceVersion":"%d","generation":1},
		"spec":{"replicas":2,"paused":false,"template":{"metadata":{"labels":{"app":"x"}}},"strategy":{"canary":{"steps":[{"setWeight":5},{"pause":{}},{"setWeight":100}]}}},
		"status":{"currentPodHash":"b","stableRS":"a","currentStepIndex":1,"pauseConditions":[{"reason":"CanaryPauseStep","startTime":"2026-01-01T00:00:00Z"}]}}`
	oneSet = `{"metadata":{"name":"%s","namespace":"shop","labels":{"rollouts-pod-template-hash":"%s"},"annotations":{"rollout.argoproj.io/revision":"%d"},
		"ownerReferences":[{"kind":"Rollout","uid":"u","name":"checkout"}]},"spec":{"template":{"metadata":{"labels":{"app":"x","rollouts-pod-template-hash":"%[2]s"}}}}}`
)

func newAPIServer(t *testing.T) *apiServer {
	t.Helper()
	s := &apiServer{}
	s.Server = httptest.NewTLSServer(s)
	t.Cleanup(s.Close)
	return s
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	resources := func(gv string, names ...string) string {
		var out []string
		for _, n := range names {
			kind, name, _ := strings.Cut(n, " ")
			out = append(out, fmt.Sprintf(`{"name":%q,"kind":%q,"namespaced":true,"verbs":["get","list","patch"]}`, name, kind))
		}
		return fmt.Sprintf(`{"kind":"APIResourceList","apiVersion":"v1","groupVersion":%q,"resources":[%s]}`, gv, strings.Join(out, ","))
	}
	group := func(name, version string) string {
		v := fmt.Sprintf(`{"groupVersion":"%s/%s","version":%q}`, name, version, version)
		return fmt.Sprintf(`{"kind":"APIGroup","apiVersion":"v1","name":%q,"versions":[%s],"preferredVersion":%s}`, name, v, v)
	}
	response := map[string]string{
		"/api": `{"kind":"APIVersions","versions":["v1"]}`,
		"/apis": `{"kind":"APIGroupList","apiVersion":"v1","groups":[` + group("apps", "v1") +
			"," + group("argoproj.io", "v1alpha1") + `]}`,
		"/apis/apps":                     group("apps", "v1"),
		"/apis/argoproj.io":              group("argoproj.io", "v1alpha1"),
		"/api/v1":                        resources("v1", "Namespace namespaces"),
		"/apis/apps/v1":                  resources("apps/v1", "ReplicaSet replicasets"),
		"/apis/argoproj.io/v1alpha1":     resources("argoproj.io/v1alpha1", "Rollout rollouts", "Rollout rollouts/status"),
		"/api/v1/namespaces/kube-system": `{"kind":"Namespace","apiVersion":"v1","metadata":{"name":"kube-system","uid":"k"}}`,
		"/apis/apps/v1/namespaces/shop/replicasets": `{"kind":"ReplicaSetList","apiVersion":"apps/v1","items":[` +
			fmt.Sprintf(oneSet, "a", "a", 1) + "," + fmt.Sprintf(oneSet, "b", "b", 2) + `]}`,
	}[r.URL.Path]
	if strings.HasPrefix(r.URL.Path, "/apis/argoproj.io/v1alpha1/namespaces/shop/rollouts/checkout") {
		response = fmt.Sprintf(oneRollout, 10+len(s.writes))
	}
	if r.Method != http.MethodGet {
		body, _ := io.ReadAll(r.Body)
		s.writes, s.lastBody = append(s.writes, r.Method+" "+r.URL.Path), string(body)
	}
	if response == "" {
		w.WriteHeader(http.StatusNotFound)
		response = `{"kind":"Status","apiVersion":"v1","status":"Failure","code":404,"reason":"NotFound"}`
	}
	_, _ = io.WriteString(w, response)
}

// site trusts the server and returns it as a Site.
func (s *apiServer) site(t *testing.T) livewatch.Site {
	t.Helper()
	config := api.NewConfig()
	config.Clusters["c"] = &api.Cluster{Server: s.URL,
		CertificateAuthorityData: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})}
	config.AuthInfos["u"] = &api.AuthInfo{Token: "t"}
	config.Contexts["stage"] = &api.Context{Cluster: "c", AuthInfo: "u"}
	cfg := trust.FilePaths{Kubeconfig: filepath.Join(t.TempDir(), "kubeconfig"), TrustFilePath: filepath.Join(t.TempDir(), "trust.yaml"),
		Getenv: func(string) string { return "" }}
	if err := clientcmd.WriteToFile(*config, cfg.Kubeconfig); err != nil {
		t.Fatal(err)
	}
	c, err := cfg.IdentifyCluster(t.Context(), "stage")
	if err != nil {
		t.Fatal(err)
	}
	c.Namespaces, c.Tier, c.ExpiryDate = []string{"shop"}, trust.TierTemplate, "2027-01-31"
	if _, err := trust.AddCluster(cfg.TrustFilePath, c); err != nil {
		t.Fatal(err)
	}
	access, err := cfg.OpenTrustedCluster(t.Context(), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
		trust.AccessRequest{Context: "stage", Namespace: "shop", Tier: trust.TierTemplate})
	if err != nil {
		t.Fatal(err)
	}
	return livewatch.Site{Access: access, Namespace: "shop", Clock: clock.RealClock{}}
}

// Random scripts must make only the writes that their plan lists.
func TestScriptsMakeOnlyPlannedWrites(t *testing.T) {
	t.Parallel()
	server := newAPIServer(t)
	site := server.site(t)
	w, err := recording.NewWriter(io.Discard, recording.Header{})
	if err != nil {
		t.Fatal(err)
	}
	rec, err := recorder.New(recorder.Config{Writer: w, StartTime: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = rec.Stop(t.Context()) })
	phrases := append(rolloutscript.Grammar.Keywords(), "roll back to 1", "scale 5", "wait 1s", "update by git", "scale 3 by you",
		"lose 1 canary", "regain canary", "controller v1.9.2", `{"steps":[20]}`)
	total := 0
	rapid.Check(t, func(rt *rapid.T) {
		var script rolloutscript.Script
		for _, phrase := range rapid.SliceOfN(rapid.SampledFrom(phrases), 1, 6).Draw(rt, "script") {
			var m rolloutscript.ScriptMove
			if !strings.HasPrefix(phrase, "{") {
				phrase = fmt.Sprintf("%q", phrase)
			}
			if err := json.Unmarshal([]byte(phrase), &m); err != nil {
				rt.Fatal(err)
			}
			if _, err := RequiredTier(rolloutscript.Script{m}); err == nil { // other moves are rejected before any request
				script = append(script, m)
			}
		}
		planned := writesOf("shop", "checkout", script)
		target := &target{
			Run: livewatch.Run{Site: site, ArgoRolloutsVersion: "v1.9.2"}, name: "checkout", wrote: &writtenVersions{}, id: "d",
			journal: &Journal{path: filepath.Join(t.TempDir(), "j"), OriginalTemplateHash: "b"},
		}
		if target.client, err = newClient(site, &livewatch.NamespaceRecorder{Recorder: rec}, target.wrote, planned); err != nil {
			rt.Fatal(err)
		}
		server.mu.Lock()
		server.writes = nil
		server.mu.Unlock()
		for _, m := range script {
			if err := target.make(t.Context(), m); errors.Is(err, trust.ErrWriteNotPlanned) {
				rt.Fatalf("%s: %v", m, err)
			}
		}
		server.mu.Lock()
		defer server.mu.Unlock()
		total += len(server.writes)
		for _, wrote := range server.writes {
			if !slices.ContainsFunc(planned, func(w trust.AllowedWrite) bool {
				_, status, _ := strings.Cut(w.Resource, "/")
				return wrote == strings.TrimSuffix("PATCH /apis/argoproj.io/v1alpha1/namespaces/shop/rollouts/checkout/"+status, "/")
			}) {
				rt.Fatalf("%s was written, and planned is %v", wrote, planned)
			}
		}
	})
	if total == 0 {
		t.Error("no script wrote anything")
	}
}
