package driver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
)

// podServer is an API server without pods, whose watch delivers what is written to the pipe.
type podServer struct{ events *io.PipeReader }

func (s podServer) RoundTrip(req *http.Request) (*http.Response, error) {
	body := io.NopCloser(strings.NewReader(`{"metadata":{"resourceVersion":"1"},"items":[]}`))
	if req.URL.Query().Has("watch") {
		body = s.events
		context.AfterFunc(req.Context(), func() { s.events.CloseWithError(req.Context().Err()) })
	}
	return &http.Response{StatusCode: http.StatusOK, Body: body}, nil
}

// recordPods starts a recorder of pods, and returns the stream of its watch events.
func recordPods(t *testing.T) (*recorder.Recorder, io.Writer) {
	t.Helper()
	w, err := recording.NewWriter(io.Discard, recording.Header{})
	if err != nil {
		t.Fatal(err)
	}
	watch, events := io.Pipe()
	rec, err := recorder.New(recorder.Config{
		Writer: w, StartTime: time.Now(),
		REST:      &rest.Config{Host: "http://localhost", Transport: podServer{watch}},
		Resources: []recorder.Resource{{GVR: corev1.SchemeGroupVersion.WithResource(recording.ResourcePods)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(rec.Stop(context.Background()), w.Close(int64(rec.Elapsed()))); err != nil {
			t.Error(err)
		}
	})
	if err := rec.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return rec, events
}

func TestAControllerLoopsOnlyIfItsWorkloadIsUnchanged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		namespaceOfNewPod string
		want              bool
	}{
		"a pod of this run appears":    {"run", false},
		"a pod of another run appears": {"other", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				rec, events := recordPods(t)
				time.AfterFunc(loopPeriod/2, func() {
					fmt.Fprintf(events, `{"type":"ADDED","object":{"metadata":{"name":"web","namespace":%q,"uid":"1","resourceVersion":"2"}}}`+"\n",
						c.namespaceOfNewPod)
				})
				reconciles := 0
				d := &Driver{Clock: clock.RealClock{}, Recorder: rec, Namespace: "run",
					ProbeController: func(context.Context) (Activity, error) {
						reconciles += minLoopReconciles
						return Activity{Reconciles: reconciles}, nil
					}}
				if got := d.isControllerLooping(t.Context()); got != c.want {
					t.Errorf("looping is %t, want %t", got, c.want)
				}
			})
		})
	}
}
