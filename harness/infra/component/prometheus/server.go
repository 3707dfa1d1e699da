// Package prometheus runs a Prometheus server as a local process that listens on loopback only. It
// accepts samples through remote write, and scrapes targets that can change while it runs.
package prometheus

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
)

// ComponentName identifies the component, its process and its log.
const ComponentName = "prometheus"

// Config specifies how to run a server.
type Config struct {
	Supervisor *process.Supervisor
	Binary     string
	// TempDir is an existing directory in which the server gets a directory for its data.
	TempDir string
	LogDir  string
	// Port is a free loopback port. The server keeps it across restarts.
	Port int
	// OnCrash is called if the server exits unexpectedly after it became ready.
	OnCrash func(error)
}

// Server is a Prometheus server and its data. It is safe for concurrent use.
type Server struct {
	config Config
	dir    string
	client *http.Client

	// lifecycle serializes Start, Stop and Close, and guards process.
	lifecycle sync.Mutex
	process   *process.Process // nil while the server is stopped

	targets targetFile
}

// configFile scrapes every second, so that a run of a minute sees enough samples.
const configFile = `global:
  scrape_interval: 1s
  scrape_timeout: 1s
scrape_configs:
- job_name: targets
  file_sd_configs:
  - files: [` + targetsFileName + `]
    refresh_interval: 1s
`

// New creates the server's directory and configuration. It does not start the server.
func New(c Config) (*Server, error) {
	dir, err := os.MkdirTemp(c.TempDir, ComponentName+"-")
	if err != nil {
		return nil, err
	}
	// The empty transport ignores HTTP_PROXY.
	s := &Server{config: c, dir: dir, client: &http.Client{Transport: &http.Transport{}}}
	s.targets.path = filepath.Join(dir, targetsFileName)
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(configFile), 0o644); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return s, nil
}

func (s *Server) address() string { return fmt.Sprintf("127.0.0.1:%d", s.config.Port) }

// URL returns the server's base URL, without a trailing slash.
func (s *Server) URL() string { return "http://" + s.address() }

// Start starts the server and waits until it is ready. After Stop, it comes back at the same URL with
// the same data. Start does nothing if the server is running.
func (s *Server) Start(ctx context.Context) error {
	s.lifecycle.Lock()
	defer s.lifecycle.Unlock()
	if s.process != nil {
		return nil
	}
	p, err := s.config.Supervisor.Start(ctx, process.Spec{
		Name: ComponentName, Path: s.config.Binary, Dir: s.dir, LogPath: filepath.Join(s.config.LogDir, ComponentName+".log"),
		Args: []string{
			"--config.file=prometheus.yml", "--storage.tsdb.path=data",
			"--web.listen-address=" + s.address(), "--web.enable-remote-write-receiver",
			// Prometheus rejects samples that are more than half a block older than its newest one. With
			// the default of 2 h, that would prevent writing a history.
			"--storage.tsdb.min-block-duration=10d",
		},
	})
	if err != nil {
		return fmt.Errorf("starting Prometheus: %w", err)
	}
	err = poll.Until(ctx, 20*time.Millisecond, func(ctx context.Context) (bool, error) {
		return poll.IsURLHealthy(ctx, s.client, s.URL()+"/-/ready"), p.Err()
	})
	if err != nil {
		return errors.Join(fmt.Errorf("waiting for Prometheus: %w", err), p.Kill(context.WithoutCancel(ctx)))
	}
	s.process = p
	go func() {
		<-p.Done()
		if p.Err() != nil {
			s.config.OnCrash(p.Err())
		}
	}()
	return nil
}

// Stop kills the server, so that connections to it are refused. Samples that it has accepted are in its
// write-ahead log and survive.
func (s *Server) Stop(ctx context.Context) error {
	s.lifecycle.Lock()
	defer s.lifecycle.Unlock()
	p := s.process
	if p == nil {
		return nil
	}
	s.process = nil
	defer s.client.CloseIdleConnections()
	return p.Kill(ctx)
}

// Close stops the server and removes its data.
func (s *Server) Close(ctx context.Context) error {
	s.targets.close()
	return errors.Join(s.Stop(ctx), os.RemoveAll(s.dir))
}
