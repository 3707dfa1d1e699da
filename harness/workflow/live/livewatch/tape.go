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
	"reckon.dev/reckon/scenarios/argorollouts/infer"
)

// Limits of waiting for a cluster that may be far away.
const (
	startLimit = time.Minute
	stopLimit  = 15 * time.Second
)

// A Tape records a namespace, from before anything happens.
type Tape struct {
	*recorder.Recorder
	// Unseen are resources that are not recorded, with the reason.
	Unseen map[string]string
	// Kubernetes is the server's version.
	Kubernetes string

	path   string
	base   time.Time // by the server's clock
	writer *recording.Writer
	file   *os.File
	names  []string
}

// Record begins to record into a file, and goes on until Close, which must be called, also
// when ctx ends. OnFault is called when nothing more can be written.
func (s Site) Record(ctx context.Context, path string, onFault func(error)) (*Tape, error) {
	chosen, unseen, err := s.choose(ctx)
	if err != nil {
		return nil, err
	}
	server, err := s.ask(ctx)
	if err != nil {
		return nil, err
	}
	begun := s.Clock.Now()
	t := &Tape{Unseen: unseen, Kubernetes: server.version, path: path, base: begun.Add(server.ahead).Round(0)}
	for _, r := range chosen {
		t.names = append(t.names, r.Name())
	}
	if t.file, err = os.Create(path); err != nil {
		return nil, fmt.Errorf("making the recording: %w", err)
	}
	if t.writer, err = recording.NewWriter(t.file, recording.Header{Base: t.base}); err != nil {
		return nil, errors.Join(err, t.file.Close())
	}
	t.Recorder, err = recorder.New(recorder.Config{
		Writer: t.writer, REST: s.Access.Config(), Resources: chosen, Clock: s.Clock, Base: begun, StartTimeout: startLimit, OnFault: onFault,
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

// Follow follows a Rollout, from what is there already, until the tape is closed.
func (t *Tape) Follow(namespace, name string) *infer.Live {
	live := &infer.Live{Namespace: namespace, Name: name}
	for _, resource := range t.names {
		for _, s := range t.Objects(resource, namespace) {
			live.Put(s.At, s.Object)
		}
		go func() {
			_, _ = t.Wait(context.Background(), resource, namespace, func(s recorder.State) bool { // which is never enough
				live.Put(s.At, s.Object)
				return false
			})
		}()
	}
	return live
}

// Base is the wall time of the server at 0.
func (t *Tape) Base() time.Time { return t.base }

// Close ends the recording, with what the server holds now in it if it can be had.
func (t *Tape) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopLimit)
	defer cancel()
	_ = t.Sync(ctx) // else there is a gap, which says so
	return errors.Join(t.Stop(ctx), t.writer.Close(int64(t.Now())), t.file.Close())
}

// open reads what was recorded.
func (t *Tape) open() (io.ReadCloser, error) { return os.Open(t.path) }
