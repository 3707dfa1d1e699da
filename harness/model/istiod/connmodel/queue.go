package connmodel

// entry is the next scheduled event of one simulated connection. It is obsolete once the
// connection's stamp changes.
type entry struct {
	at    float64
	conn  int32
	stamp uint32
}

// queue is a 4-ary min-heap by time. It is half as deep as a binary heap, and four entries fit in a
// cache line.
type queue struct{ heap []entry }

func (q *queue) push(e entry) {
	q.heap = append(q.heap, e)
	i := len(q.heap) - 1
	for i > 0 {
		parent := (i - 1) / 4
		if q.heap[parent].at <= e.at {
			break
		}
		q.heap[i] = q.heap[parent]
		i = parent
	}
	q.heap[i] = e
}

// pop removes the first entry.
func (q *queue) pop() {
	last := len(q.heap) - 1
	e := q.heap[last]
	q.heap = q.heap[:last]
	if last > 0 {
		q.replace(e)
	}
}

// replace removes the first entry and inserts e.
func (q *queue) replace(e entry) {
	heap := q.heap
	i := 0
	for {
		child := 4*i + 1
		if child >= len(heap) {
			break
		}
		smallest, at := child, heap[child].at
		for c := child + 1; c < min(child+4, len(heap)); c++ {
			if heap[c].at < at {
				smallest, at = c, heap[c].at
			}
		}
		if e.at <= at {
			break
		}
		heap[i] = heap[smallest]
		i = smallest
	}
	heap[i] = e
}

// DefaultPushThrottle returns the default of PILOT_PUSH_THROTTLE: how many proxies one replica pushes to
// concurrently. GOMAXPROCS below 1 counts as 1.
func DefaultPushThrottle(gomaxprocs int) int { return min(15+5*max(gomaxprocs, 1), 100) }

// DefaultRequestLimit returns the default of PILOT_MAX_REQUESTS_PER_SECOND: how many new streams one
// replica admits per second. istiod's limit can be raised but not disabled.
func DefaultRequestLimit(gomaxprocs int) float64 { return float64(DefaultPushThrottle(gomaxprocs)) }

// AdmissionRate returns how many streams per second the Ready replicas admit in total. A limit of 0
// means unlimited, and limited is then false.
func AdmissionRate(ready int, limit float64) (perSecond float64, limited bool) {
	if limit <= 0 {
		return 0, false
	}
	return float64(max(ready, 0)) * limit, true
}
