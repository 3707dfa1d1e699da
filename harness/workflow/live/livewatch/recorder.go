package livewatch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
)

// startLimit and stopLimit are the timeouts for starting and stopping the recorder. They are long
// enough for a remote cluster.
const (
	startLimit = time.Minute
	stopLimit  = 15 * time.Second
)

// NamespaceRecorder records a namespace. Start it before the first change.
type NamespaceRecorder struct {
	*recorder.Recorder
	// SkipReasonByResource maps each resource that is not recorded to the reason.
	SkipReasonByResource map[string]string
	// KubernetesVersion is the server's version.
	KubernetesVersion string

	path   string
	base   time.Time // by the server's clock
	writer *recording.Writer
	file   *os.File
	names  []string
}

// StartRecording starts recording to the file at path. Recording continues after ctx ends, so the caller
// must call Close. onFault is called if writing fails.
func (s Site) StartRecording(ctx context.Context, path string, onFault func(error)) (*NamespaceRecorder, error) {
	chosen, unseen, err := s.recordableResources(ctx)
	if err != nil {
		return nil, err
	}
	server, err := s.queryServer(ctx)
	if err != nil {
		return nil, err
	}
	begun := s.Clock.Now()
	t := &NamespaceRecorder{SkipReasonByResource: unseen, KubernetesVersion: server.version, path: path,
		base: begun.Add(server.clockOffset).Round(0)}
	for _, r := range chosen {
		t.names = append(t.names, r.Name())
	}
	if t.file, err = os.Create(path); err != nil {
		return nil, fmt.Errorf("creating the recording: %w", err)
	}
	if t.writer, err = recording.NewWriter(t.file, recording.Header{StartTime: t.base}); err != nil {
		return nil, errors.Join(err, t.file.Close())
	}
	t.Recorder, err = recorder.New(recorder.Config{
		Writer: t.writer, REST: s.Access.RESTConfig(), Resources: chosen, Clock: s.Clock, StartTime: begun,
		StartTimeout: startLimit, OnFault: onFault, Redact: recorder.RedactWith(redact.NewRedactor(nil, "")),
	})
	if err != nil {
		return nil, errors.Join(err, t.file.Close())
	}
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	interrupted := context.AfterFunc(ctx, cancel)
	if err := t.Start(lasting); err != nil {
		cancel()
		return nil, errors.Join(err, t.Close(ctx))
	}
	interrupted()
	return t, nil
}

// TrackRollout tracks a Rollout from its current state until the recorder is closed.
func (t *NamespaceRecorder) TrackRollout(namespace, name string) *infer.LiveTracker {
	live := &infer.LiveTracker{Namespace: namespace, Name: name}
	for _, resource := range t.names {
		for _, s := range t.Objects(resource, namespace) {
			live.Add(s.ReceivedAt, s.Object)
		}
		go func() {
			_, _ = t.WaitForObject(context.Background(), resource, namespace, func(s recorder.ObjectState) bool { // runs until the recorder stops
				live.Add(s.ReceivedAt, s.Object)
				return false
			})
		}()
	}
	return live
}

// StartTime returns the server's wall time at the start of the recording.
func (t *NamespaceRecorder) StartTime() time.Time { return t.base }

// Close waits until the watches have delivered all changes so far, if the API server is reachable. It
// then stops recording and closes the file.
func (t *NamespaceRecorder) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopLimit)
	defer cancel()
	_ = t.Sync(ctx) // If this fails, the recording marks the missing time span.
	return errors.Join(t.Stop(ctx), t.writer.Close(int64(t.Elapsed())), t.file.Close())
}

// open opens the recording for reading.
func (t *NamespaceRecorder) open() (io.ReadCloser, error) { return os.Open(t.path) }
