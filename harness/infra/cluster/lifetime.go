package cluster

import "sync"

// Lifetime records when and why a cluster stopped. Providers embed it to implement Cluster.Done and
// Cluster.Err.
type Lifetime struct {
	once sync.Once
	done chan struct{}
	err  error // written before done is closed
}

// NewLifetime returns the Lifetime of a cluster that has not stopped yet.
func NewLifetime() *Lifetime { return &Lifetime{done: make(chan struct{})} }

// Done returns a channel that is closed when the cluster is removed or fails.
func (l *Lifetime) Done() <-chan struct{} { return l.done }

// Err returns why the cluster failed. It returns nil if the cluster is running or was removed.
func (l *Lifetime) Err() error {
	select {
	case <-l.done:
		return l.err
	default:
		return nil
	}
}

// MarkStopped records that the cluster failed with err, or was removed if err is nil. Only the
// first call has an effect.
func (l *Lifetime) MarkStopped(err error) {
	l.once.Do(func() {
		l.err = err
		close(l.done)
	})
}
