package recorder

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// ObjectState is one recorded version of a Kubernetes object. Callers must not modify its body.
type ObjectState struct {
	// ReceivedAt is when the recorder received this version, as an offset from the start of the recording.
	ReceivedAt time.Duration
	recording.Object
}

func (s *ObjectState) key() string { return s.Namespace + "/" + s.Name }

// WaitForObject returns the first matching state of an object of the resource (plural.group) in the
// namespace ("" for all). It checks the current objects and then every received state, however
// short-lived. Deleted objects are passed with their last body. match runs serially in the watch
// loop and must be fast. The error is ErrNotRecorded, ErrStopped or that of ctx.
func (r *Recorder) WaitForObject(ctx context.Context, resource, namespace string, match func(ObjectState) bool) (ObjectState, error) {
	watches := r.find(resource)
	if len(watches) == 0 {
		return ObjectState{}, fmt.Errorf("%s: %w", resource, ErrNotRecorded)
	}
	wt := &waiter{found: make(chan ObjectState, 1)}
	wt.match = func(s ObjectState) bool {
		return s.Change != "" && (namespace == "" || s.Namespace == namespace) && match(s)
	}
	for _, w := range watches {
		defer w.cache.forget(wt)
		for _, s := range w.cache.attach(wt) {
			wt.offer(s)
		}
	}
	s, err := wt.wait(ctx, watches[0].cache)
	if err != nil {
		return s, fmt.Errorf("waiting for %s: %w", resource, err)
	}
	return s, nil
}

// WaitGone returns once the object does not exist.
func (r *Recorder) WaitGone(ctx context.Context, resource, namespace, name string) error {
	watches := r.find(resource)
	if len(watches) == 0 {
		return fmt.Errorf("%s: %w", resource, ErrNotRecorded)
	}
	for _, w := range watches {
		err := w.cache.await(ctx, func() bool { return w.cache.objects[namespace+"/"+name] == nil })
		if err != nil {
			return fmt.Errorf("waiting for the deletion of %s %s/%s: %w", resource, namespace, name, err)
		}
	}
	return nil
}

// WaitForVersion returns once the writes to a resource are recorded up to one with a resourceVersion.
func (r *Recorder) WaitForVersion(ctx context.Context, resource string, version uint64) error {
	watches := r.find(resource)
	if len(watches) != 1 {
		return fmt.Errorf("%s in one namespace: %w", resource, ErrNotRecorded)
	}
	return watches[0].cache.await(ctx, func() bool { return watches[0].cache.reached >= version })
}

// LatestObject returns the last recorded body of an object that exists.
func (r *Recorder) LatestObject(resource, namespace, name string) (json.RawMessage, bool) {
	for _, w := range r.find(resource) {
		if s, ok := w.cache.get(namespace + "/" + name); ok {
			return s.Body, true
		}
	}
	return nil, false
}

// Objects returns the latest state of each existing object of the resource in the namespace ("" for
// all), sorted by namespace and name.
func (r *Recorder) Objects(resource, namespace string) []ObjectState {
	var out []ObjectState
	for _, w := range r.find(resource) {
		for _, s := range w.cache.all() {
			if namespace == "" || s.Namespace == namespace {
				out = append(out, s)
			}
		}
	}
	slices.SortFunc(out, func(a, b ObjectState) int { return strings.Compare(a.key(), b.key()) })
	return out
}

// Records reports whether the resource is being recorded.
func (r *Recorder) Records(resource string) bool { return len(r.find(resource)) > 0 }

// Sync waits until no watch is interrupted and the recorder has caught up with the API server's
// state at the time of the call. It covers the named resources, or all if none are named, and has
// no timeout other than ctx. An interruption that is recorded later never starts before a
// successful Sync. The events of an object that was created and deleted just before the call may
// still be in flight.
func (r *Recorder) Sync(ctx context.Context, resources ...string) error {
	watches := r.watches
	if len(resources) > 0 {
		watches = nil
		for _, name := range resources {
			found := r.find(name)
			if len(found) == 0 {
				return fmt.Errorf("%s: %w", name, ErrNotRecorded)
			}
			watches = append(watches, found...)
		}
	}
	// Each list can wait for a progress notification from etcd, so they run concurrently.
	group, ctx := errgroup.WithContext(ctx)
	for _, w := range watches {
		group.Go(func() error {
			if err := w.syncWithRetry(ctx); err != nil {
				return fmt.Errorf("catching up with %s: %w", w.name, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// WatchRestartWaiter returns a function that waits until the resource's watches have been
// re-established. The API server closes watches when it changes how it serves a resource. The
// function's error is ErrStopped or that of its ctx.
func (r *Recorder) WatchRestartWaiter(resource string) (func(context.Context) error, error) {
	watches := r.find(resource)
	if len(watches) == 0 {
		return nil, fmt.Errorf("%s: %w", resource, ErrNotRecorded)
	}
	before := make([]int, len(watches))
	for i, w := range watches {
		before[i] = w.cache.watchCount()
	}
	return func(ctx context.Context) error {
		for i, w := range watches {
			if err := w.cache.await(ctx, func() bool { return w.cache.streams > before[i] }); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

func (r *Recorder) find(resource string) []*watch {
	return lists.Filter(r.watches, func(w *watch) bool { return w.name == resource })
}

// syncWithRetry waits until the watch has caught up with the API server. It retries while the
// server is unreachable, and then waits until the interruption has been recorded.
func (w *watch) syncWithRetry(ctx context.Context) error {
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		err := w.sync(ctx)
		switch {
		case err == nil:
			return w.awaitGapEnd(ctx)
		case ctx.Err() != nil || isPermanent(err) || w.cache.isEnded():
			return err
		}
		w.pause(ctx, backoff)
	}
}

func (w *watch) awaitGapEnd(ctx context.Context) error {
	for over := w.gap.pending(); over != nil; over = w.gap.pending() {
		select {
		case <-over:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// sync does a consistent list and waits until the watch has caught up. The watch must have reached
// the highest resourceVersion in the list (a resource's events arrive in version order) and
// delivered the deletion of every cached object that the list omits.
func (w *watch) sync(ctx context.Context) error {
	begin := w.r.now()
	var newest uint64
	listed := map[string]bool{}
	version, err := w.srv.list(ctx, w.res, acceptMetadata, func(object []byte) error {
		id, err := identify(object)
		listed[string(id.key(nil))] = true
		newest = max(newest, id.version)
		return err
	})
	if err != nil {
		return err
	}
	stale := w.cache.stale(version, listed)
	err = w.cache.await(ctx, func() bool {
		if w.cache.reached >= version {
			return true
		}
		for len(stale) > 0 {
			last := stale[len(stale)-1]
			if o := w.cache.objects[last]; o != nil && o.ResourceVersion <= version {
				return false
			}
			stale = stale[:len(stale)-1]
		}
		return w.cache.reached >= newest
	})
	if err == nil {
		w.cache.noteActivity(begin)
	}
	return err
}

// objectCache holds the latest received state of one resource's objects.
type objectCache struct {
	mu           sync.Mutex
	objects      map[string]*ObjectState // by namespace/name
	reached      uint64                  // highest resourceVersion received
	streams      int                     // number of watches established so far
	lastActivity time.Duration           // time of the last event, bookmark or Sync
	waiters      map[*waiter]bool
	changed      chan struct{} // non-nil while await is blocked; closed on any change
	ended        chan struct{}
	scratch      []byte
}

func newObjectCache() *objectCache {
	return &objectCache{objects: map[string]*ObjectState{}, waiters: map[*waiter]bool{}, ended: make(chan struct{})}
}

// apply stores a state and offers it to the waiters. A state without a Change only advances the
// resourceVersion.
func (l *objectCache) apply(s ObjectState) {
	l.mu.Lock()
	l.reached, l.lastActivity = max(l.reached, s.ResourceVersion), max(l.lastActivity, s.ReceivedAt)
	switch s.Change {
	case "":
	case recording.Deleted:
		delete(l.objects, s.key())
	default:
		l.store(s)
	}
	waiters := slices.AppendSeq(make([]*waiter, 0, len(l.waiters)), maps.Keys(l.waiters))
	l.wake()
	l.mu.Unlock()
	for _, wt := range waiters {
		wt.offer(s)
	}
}

// wake unblocks all calls of await. The caller holds the lock.
func (l *objectCache) wake() {
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// store overwrites the object's last state in place. The caller holds the lock.
func (l *objectCache) store(s ObjectState) {
	if o := l.find(s.Namespace, s.Name); o != nil {
		*o = s
		return
	}
	l.objects[s.key()] = &s
}

// find looks up an object without allocating a key. The caller holds the lock.
func (l *objectCache) find(namespace, name string) *ObjectState {
	l.scratch = append(append(append(l.scratch[:0], namespace...), '/'), name...)
	return l.objects[string(l.scratch)]
}

// names returns id's namespace and name, reusing the cached object's strings to avoid allocations.
func (l *objectCache) names(id identity) (namespace, name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.scratch = id.key(l.scratch[:0])
	if o := l.objects[string(l.scratch)]; o != nil {
		return o.Namespace, o.Name
	}
	return string(id.namespace), string(id.name)
}

func (l *objectCache) get(key string) (ObjectState, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if o := l.objects[key]; o != nil {
		return *o, true
	}
	return ObjectState{}, false
}

func (l *objectCache) all() []ObjectState {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.copyObjects()
}

// copyObjects returns a copy of every cached object's state. The caller holds the lock.
func (l *objectCache) copyObjects() []ObjectState {
	out := make([]ObjectState, 0, len(l.objects))
	for _, o := range l.objects {
		out = append(out, *o)
	}
	return out
}

// stale returns the keys of cached objects that are missing from a list at the given version and
// are not newer than it.
func (l *objectCache) stale(version uint64, listed map[string]bool) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []string
	for key, o := range l.objects {
		if o.ResourceVersion <= version && !listed[key] {
			out = append(out, key)
		}
	}
	return out
}

func (l *objectCache) version() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reached
}

// noteActivity records that the watch was known to work at the given time.
func (l *objectCache) noteActivity(at time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastActivity = max(l.lastActivity, at)
}

func (l *objectCache) lastActivityTime() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastActivity
}

// watchCount returns how many watches have been established.
func (l *objectCache) watchCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.streams
}

// noteWatchStarted counts a newly established watch.
func (l *objectCache) noteWatchStarted() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.streams++
	l.wake()
}

// end unblocks every goroutine that is waiting on the cache, because the watch has stopped.
func (l *objectCache) end() { close(l.ended) }

func (l *objectCache) isEnded() bool {
	select {
	case <-l.ended:
		return true
	default:
		return false
	}
}

// await blocks until condition is true. It evaluates condition with the lock held, after every
// change.
func (l *objectCache) await(ctx context.Context, condition func() bool) error {
	for {
		l.mu.Lock()
		if condition() {
			l.mu.Unlock()
			return nil
		}
		if l.changed == nil {
			l.changed = make(chan struct{})
		}
		changed := l.changed
		l.mu.Unlock()
		select {
		case <-changed:
		case <-l.ended:
			return ErrStopped
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// attach atomically registers a waiter and returns the current objects, so that no state is missed.
func (l *objectCache) attach(wt *waiter) []ObjectState {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiters[wt] = true
	return l.copyObjects()
}

func (l *objectCache) forget(wt *waiter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.waiters, wt)
}

// waiter receives object states from a watch and delivers the first one that satisfies match.
type waiter struct {
	mu    sync.Mutex
	match func(ObjectState) bool
	done  bool
	found chan ObjectState
}

func (wt *waiter) offer(s ObjectState) {
	wt.mu.Lock()
	defer wt.mu.Unlock()
	if !wt.done && wt.match(s) {
		wt.done = true
		wt.found <- s
	}
}

func (wt *waiter) wait(ctx context.Context, l *objectCache) (ObjectState, error) {
	select {
	case s := <-wt.found:
		return s, nil
	case <-l.ended:
		return ObjectState{}, ErrStopped
	case <-ctx.Done():
		return ObjectState{}, context.Cause(ctx)
	}
}
