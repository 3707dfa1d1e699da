package engine

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/testutil/await"
)

func TestApplicationLogsAreSavedAndNotCopied(t *testing.T) {
	t.Parallel()
	const web = `{"metadata":{"name":"web"},"status":{
"initContainerStatuses":[{"name":"init","containerID":"1","state":{"terminated":{}}}],"containerStatuses":[
{"name":"app","containerID":"3","state":{"running":{}},"lastState":{"terminated":{"containerID":"2"}}},
{"name":"loud","containerID":"4","state":{"terminated":{}}},{"name":"unpulled","state":{"waiting":{}}}]}}`
	const helper = `{"metadata":{"name":%q},"status":{"containerStatuses":[
{"name":"main","containerID":%[1]q,"state":{"terminated":{}}}]}}`
	want := map[string]string{"web.init.log": "init;", "web.app.log": "crashed app;app;", "dependency.main.log": "main;",
		"web.loud.log": strings.Repeat("x", maxApplicationLog)}
	for _, endsAtOnce := range []bool{true, false} {
		ctx, stop := context.WithCancel(await.Context(t))
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			switch query := req.URL.Query(); {
			case !query.Has("container"):
				pods := []string{web}
				selector, _ := labels.Parse(query.Get("labelSelector"))
				for _, role := range []string{"dependency", clientPodRole} {
					if selector.Matches(labels.Set{driver.HelperPodLabel: role}) {
						pods = append(pods, fmt.Sprintf(helper, role))
					}
				}
				fmt.Fprintf(w, `{"kind":"PodList","apiVersion":"v1","items":[%s]}`, strings.Join(pods, ","))
			case query.Get("container") == "loud":
				fmt.Fprint(w, want["web.loud.log"]+"more")
			case query.Has("previous"):
				fmt.Fprint(w, "crashed app;")
			default:
				fmt.Fprint(w, query.Get("container")+";")
			}
		}))
		t.Cleanup(api.Close)
		kube, err := clientset.NewForConfig(&rest.Config{Host: api.URL, QPS: -1})
		s := &podRuntime{run: &run{dir: RunDir(t.TempDir()), namespace: "run"}, client: &incluster.Client{Kube: kube}, watching: ctx, stop: stop}
		logs := s.run.dir.FilePath(LogDir)
		if err := errors.Join(err, os.Mkdir(logs, 0o755)); err != nil {
			t.Fatal(err)
		}
		read := func(name string) string {
			text, _ := os.ReadFile(filepath.Join(s.run.dir.FilePath(judge.ApplicationLogDir), name))
			return string(text)
		}
		s.logs.Go(s.followApplicationLogs)
		for !endsAtOnce && ctx.Err() == nil && read("web.app.log") != want["web.app.log"] {
			time.Sleep(10 * time.Millisecond)
		}
		s.end()
		for name, text := range want {
			info, err := os.Stat(filepath.Join(s.run.dir.FilePath(judge.ApplicationLogDir), name))
			if err != nil || info.Mode().Perm() != 0o600 || read(name) != text {
				t.Errorf("%s has %d bytes, %.30q: %v, %v", name, len(read(name)), read(name), info, err)
			}
		}
		if read(clientPodRole+".main.log") != "" {
			t.Error("the client's output was saved")
		}
		copied := t.TempDir()
		err = copyLogs(t.Context(), logs, copied)
		if entries, _ := os.ReadDir(copied); err != nil || len(entries) > 0 {
			t.Errorf("copied %v: %v", entries, err)
		}
	}
}
