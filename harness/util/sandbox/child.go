package sandbox

import (
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"reflect"
	"runtime/debug"
	"runtime/metrics"
	"syscall"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// handlerVariable marks a process as a child and names its handler.
const handlerVariable = "RECKON_SANDBOX"

// Exit codes of a child. Go's runtime uses 2 for a crash.
const (
	exitBroken  = 10
	exitTimeout = 11
	exitMemory  = 12
)

// maxStack is the stack limit of a call, in bytes.
const maxStack = 64 << 20

// call and reply are the messages between a pool and a child.
type (
	call[Request any] struct {
		Request Request
		Limit   time.Duration
	}
	reply[Response any] struct {
		Response Response
		Error    string
		CPU      time.Duration
	}
)

// decoding is the CBOR configuration for messages between parent and child. It restores untyped
// values with their original types. Helm templates can tell an integer from a float, which JSON
// loses, and an empty list from null, which gob loses.
var decoding, _ = cbor.DecOptions{
	DefaultMapType:   reflect.TypeFor[map[string]any](),
	IntDec:           cbor.IntDecConvertSignedOrFail,
	UTF8:             cbor.UTF8DecodeInvalid,
	MaxNestedLevels:  math.MaxUint16,
	MaxArrayElements: math.MaxInt32,
	MaxMapPairs:      math.MaxInt32,
}.DecMode() // the options are valid

// Serve handles the calls of the pools with this name if the process is one of their children, and
// then exits. In any other process it returns at once. Call it from an init function, so that test
// binaries can be children too.
func Serve[Request, Response any](name string, handle func(Request) (Response, error)) {
	if os.Getenv(handlerVariable) != name {
		return
	}
	log.SetOutput(io.Discard) // standard error is for the cause of a crash
	debug.SetMaxStack(maxStack)
	// Collect rarely while there is room, and before garbage counts against the limit.
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(MaxChildMemoryBytes * 3 / 4)
	limitAddressSpace()
	requests, replies := decoding.NewDecoder(os.Stdin), cbor.NewEncoder(os.Stdout)
	parent := os.Getppid()
	for {
		var c call[Request]
		err := requests.Decode(&c)
		if err == nil {
			var r reply[Response]
			start, done := cpuTime(), make(chan struct{})
			go watch(parent, start+c.Limit, done)
			if r.Response, err = handle(c.Request); err != nil {
				r.Error = err.Error()
			}
			close(done)
			r.CPU = cpuTime() - start
			err = replies.Encode(r)
		}
		if errors.Is(err, io.EOF) {
			os.Exit(0)
		} else if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(exitBroken)
		}
	}
}

// limitAddressSpace makes a huge allocation fail at once, on Linux only. The function watch is not
// enough: it can stall for minutes while a call fills such an allocation.
func limitAddressSpace() {
	statm, _ := os.ReadFile("/proc/self/statm")
	var pages uint64
	if _, err := fmt.Sscan(string(statm), &pages); err == nil {
		limit := pages*uint64(os.Getpagesize()) + 4*MaxChildMemoryBytes
		_ = syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: limit, Max: limit}) // fails if a lower limit is set
	}
}

// watch exits the child process if the current call exceeds its CPU or memory limit, or if the
// parent has exited. Kernel limits alone are not enough, because they differ between Linux and macOS
// and cannot be reset for each call.
func watch(parent int, deadline time.Duration, done <-chan struct{}) {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	memory := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}}
	for {
		select {
		case <-done:
			return
		case <-tick.C:
		}
		metrics.Read(memory)
		switch {
		case memory[0].Value.Uint64()-memory[1].Value.Uint64()-memory[2].Value.Uint64() > MaxChildMemoryBytes:
			os.Exit(exitMemory)
		case cpuTime() > deadline:
			os.Exit(exitTimeout)
		case os.Getppid() != parent:
			os.Exit(exitBroken)
		}
	}
}

// cpuTime returns the CPU time that the process has used.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
