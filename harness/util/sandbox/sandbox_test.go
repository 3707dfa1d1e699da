package sandbox

import (
	"context"
	"errors"
	"os"
	"reflect"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

type message struct {
	Action string
	Value  map[string]any
	PID    int
}

func init() { Serve("test", handle) }

var sink [][]byte

func recurse(n int) int {
	if n < 0 {
		return 0
	}
	return recurse(n+1) + 1
}

func handle(m message) (message, error) {
	switch m.Action {
	case "spin":
		for m.PID >= 0 {
			m.PID %= 2
		}
	case "sleep":
		time.Sleep(200 * time.Millisecond)
	case "allocate":
		for {
			sink = append(sink, make([]byte, 64<<20))
		}
	case "reserve": // invisible to Go's memory statistics
		_, err := syscall.Mmap(-1, 0, 8*MaxChildMemoryBytes, syscall.PROT_NONE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
		return m, err
	case "recurse":
		return message{PID: recurse(0)}, nil
	case "panic":
		panic("boom")
	case "fail":
		return m, errors.New("refused")
	}
	return message{Action: os.Getenv("PATH"), Value: m.Value, PID: os.Getpid()}, nil
}

func TestLimitsEndOnlyTheCall(t *testing.T) {
	t.Parallel()
	pool := NewPool[message, message](t.Context(), "test")
	defer pool.Close()
	for _, c := range []struct {
		action string
		limit  time.Duration
		want   string
	}{
		{"spin", 100 * time.Millisecond, "limit of 100ms of CPU time"},
		{"allocate", time.Hour, "limit of 512 MiB of memory"},
		{"recurse", time.Hour, "limit of 64 MiB of stack"},
		{"panic", time.Hour, "panic: boom"},
		{"fail", time.Hour, "refused"},
	} {
		_, _, err := pool.Call(message{Action: c.action}, c.limit)
		if _, ended := errors.AsType[*LimitError](err); err == nil || !strings.Contains(err.Error(), c.want) ||
			ended == (c.action == "fail") {
			t.Errorf("%s: got %#v, want %q", c.action, err, c.want)
		}
	}
	// Waiting, as on a busy machine, does not count against the limit.
	if _, _, err := pool.Call(message{Action: "sleep"}, 100*time.Millisecond); err != nil {
		t.Error(err)
	}
}

func TestKernelRefusesAHugeAllocation(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux limits the address space")
	}
	pool := NewPool[message, message](t.Context(), "test")
	defer pool.Close()
	if _, _, err := pool.Call(message{Action: "reserve"}, time.Hour); err == nil || err.Error() != syscall.ENOMEM.Error() {
		t.Errorf("got %v, want %v", err, syscall.ENOMEM)
	}
}

func TestValuesKeepTheirTypes(t *testing.T) {
	t.Parallel()
	pool := NewPool[message, message](t.Context(), "test")
	defer pool.Close()
	want := map[string]any{
		"float": 1.0, "int": int64(1), "null": nil, "list": []any{}, "map": map[string]any{}, "binary": "\xff",
		"nested": []any{map[string]any{"a": true}, nil},
	}
	got, _, err := pool.Call(message{Value: want}, time.Hour)
	if err != nil || !reflect.DeepEqual(got.Value, want) {
		t.Errorf("got %#v, %v", got.Value, err)
	}
	if got.Action != "" {
		t.Error("the child has the caller's environment")
	}
}

func TestCancelEndsTheChildren(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	pool := NewPool[message, message](ctx, "test")
	idle, _, err := pool.Call(message{}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	interrupted := errors.New("interrupted")
	time.AfterFunc(50*time.Millisecond, func() { cancel(interrupted) }) // before or during the call
	if _, _, err := pool.Call(message{Action: "spin"}, time.Hour); !errors.Is(err, interrupted) {
		t.Errorf("got %v", err)
	}
	pool.Close()
	if err := syscall.Kill(idle.PID, 0); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("the idle child is left: %v", err)
	}
}
