package recorder

import (
	"fmt"
	"sync"

	"reckon.dev/reckon/harness/recording"
)

// An InjectedFault records what one fault does. It is safe for concurrent use.
type InjectedFault struct {
	recorder *Recorder
	id       int
	end      sync.Once
}

// RecordInjection records that a fault applies from now on. A run is inconclusive unless each of its
// faults records an effect.
func (r *Recorder) RecordInjection(name string) *InjectedFault {
	f := &InjectedFault{recorder: r, id: int(r.injections.Add(1))}
	f.record(recording.InjectionArmed, name)
	return f
}

// RecordEffect records evidence that the fault acted.
func (f *InjectedFault) RecordEffect(format string, args ...any) {
	f.record(recording.InjectionEffect, fmt.Sprintf(format, args...))
}

// RecordNodeOff records that the fault has switched a node off.
func (f *InjectedFault) RecordNodeOff(node string) { f.recordNode(recording.InjectionNodeOff, node) }

// RecordNodeOn records that a node of RecordNodeOff runs again.
func (f *InjectedFault) RecordNodeOn(node string) { f.recordNode(recording.InjectionNodeOn, node) }

func (f *InjectedFault) recordNode(event recording.InjectionEvent, node string) {
	f.recorder.emit(recording.Record{Injection: &recording.Injection{ID: f.id, Event: event, Node: node}})
}

// RecordEnd records that the fault no longer applies. Without it, the fault lasts until the run ends.
func (f *InjectedFault) RecordEnd() {
	f.end.Do(func() { f.record(recording.InjectionEnded, "") })
}

func (f *InjectedFault) record(event recording.InjectionEvent, text string) {
	f.recorder.emit(recording.Record{Injection: &recording.Injection{ID: f.id, Event: event, Text: text}})
}
