package campaignrun

import (
	"encoding/json"
	"encoding/pem"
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

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
)

const fakeRunError = "the fake pod runs nothing"

// jobServer is an API server whose Jobs finish at once, with one pod that reports an error for each run.
type jobServer struct {
	mu sync.Mutex
	// runs is the work of the existing Job, or nil. created has the number of runs of each new Job.
	runs    []campaign.PendingRun
	created []int
	// losesJobs makes each Job disappear before it has run.
	losesJobs bool
}

func (s *jobServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	answer := batchv1.Job{TypeMeta: metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"}, ObjectMeta: metav1.ObjectMeta{ResourceVersion: "1"},
		Status: batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}}}}
	pod := corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "worker"}, Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
		{Name: "reckon", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}}}}}
	var out any = &answer
	switch last := filepath.Base(r.URL.Path); {
	case last == metav1.NamespaceSystem:
		out = corev1.Namespace{ObjectMeta: metav1.ObjectMeta{UID: "uid"}}
	case r.Method == http.MethodPost && s.runs != nil:
		w.WriteHeader(http.StatusConflict)
		out = metav1.Status{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure, Reason: metav1.StatusReasonAlreadyExists}
	case r.Method == http.MethodPost:
		s.create(w, r)
	case s.runs == nil || s.losesJobs:
		w.WriteHeader(http.StatusNotFound)
		return
	case r.Method == http.MethodDelete:
		s.runs = nil
	case last == "pods":
		out = corev1.PodList{Items: []corev1.Pod{pod}}
	case last == pod.Name:
		out = pod
	case last == "log":
		s.writeLog(w)
		return
	}
	_ = json.NewEncoder(w).Encode(out)
}

func (s *jobServer) create(w http.ResponseWriter, r *http.Request) {
	var j batchv1.Job
	_ = json.NewDecoder(r.Body).Decode(&j)
	order, err := job.ParseWorkOrder(j.Spec.Template.Spec.Containers[0].Args[1:])
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
	}
	s.runs = slices.Concat(order.RunsByShard...)
	s.created = append(s.created, len(s.runs))
}

func (s *jobServer) writeLog(w io.Writer) {
	var log strings.Builder
	frames := &job.FrameWriter{Log: &log}
	for _, r := range s.runs {
		_ = frames.Write(job.Frame{Cell: r.Cell.Name, Repetition: r.Repetition, Error: fakeRunError})
	}
	_ = frames.Write(job.Frame{IsLast: true})
	for line := range strings.Lines(log.String()) {
		fmt.Fprint(w, "2026-01-01T00:00:00Z ", line)
	}
}

// trustedAccess starts a server and trusts its namespace ci for Jobs.
func trustedAccess(t *testing.T, handler http.Handler) *trust.Access {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	files := trust.FilePaths{Kubeconfig: filepath.Join(t.TempDir(), "kubeconfig"), TrustFilePath: filepath.Join(t.TempDir(), "trust.yaml"),
		Getenv: func(string) string { return "" }}
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	must(clientcmd.WriteToFile(api.Config{Clusters: map[string]*api.Cluster{"ci": {Server: server.URL, CertificateAuthorityData: ca}},
		AuthInfos: map[string]*api.AuthInfo{"ci": {}}, Contexts: map[string]*api.Context{"ci": {Cluster: "ci", AuthInfo: "ci"}}}, files.Kubeconfig))
	entry, err := files.IdentifyCluster(t.Context(), "ci")
	must(err)
	entry.Namespaces, entry.Tier, entry.ExpiryDate = []string{"ci"}, trust.TierJobs, time.Now().AddDate(0, 0, 2).Format(time.DateOnly)
	_, err = trust.AddCluster(files.TrustFilePath, entry)
	must(err)
	access, err := files.OpenTrustedCluster(t.Context(), time.Now(), trust.AccessRequest{Context: "ci", Tier: trust.TierJobs})
	must(err)
	return access
}

func TestALargeCampaignRunsInSeveralJobs(t *testing.T) {
	t.Parallel()
	p := &plan.Plan{}
	for i := range 2010 {
		p.Cells = append(p.Cells, plan.Cell{Name: fmt.Sprint("cell ", i), Repetitions: 1})
	}
	m := campaign.Manifest{Plan: p, SelectedCells: plan.CellNames(p.Cells), Job: &campaign.JobSpec{Namespace: "ci", Shards: 4}}
	for name, c := range map[string]struct {
		server           *jobServer
		keep, isLeftOver bool
		created          []int
		answered         int
	}{
		"from the start":             {server: &jobServer{}, created: []int{2000, 10}, answered: 2010},
		"only the last one is kept":  {server: &jobServer{}, keep: true, isLeftOver: true, created: []int{2000, 10}, answered: 2010},
		"resumed while a Job exists": {server: &jobServer{runs: m.AllRuns()[5:1000]}, created: []int{1015}, answered: 2010},
		"a deleted Job is the last":  {server: &jobServer{losesJobs: true}, isLeftOver: true, created: []int{2000}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tracker := progress.NewTracker(progress.NewPrinter(io.Discard, clock.RealClock{}, true), false)
			x := New(&engine.Engine{}, tracker, io.Discard, Options{KeepAfterRun: c.keep}, Hooks{})
			x.campaign = &campaign.Campaign{Manifest: m}
			results, codes, err := x.collectFromJob(t.Context(), trustedAccess(t, c.server), m.AllRuns(), 0)
			if err != nil || len(codes) > 0 {
				t.Fatalf("exit codes %v: %v", codes, err)
			}
			answered := 0
			for _, r := range results {
				if r.Err.Error() == fakeRunError {
					answered++
				}
			}
			if s := c.server; answered != c.answered || !slices.Equal(s.created, c.created) || (s.runs != nil) != c.isLeftOver {
				t.Errorf("%d results from Jobs of %v runs, %d runs in the Job that is left; want %+v", answered, s.created, len(s.runs), c)
			}
		})
	}
}
