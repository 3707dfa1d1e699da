package sandbox

import (
	"context"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// functionCPULimit is the CPU time that one call of a Function may take. docs/limits.md lists it.
const functionCPULimit = 5 * time.Second

// Function runs a pure function in child processes. It runs each distinct request once, so an input
// that many objects share exhausts a limit only once. The children start on demand, and end with the
// program. A Function is safe for concurrent use.
type Function[Request, Response any] struct {
	pool *Pool[Request, Response]
	// calls maps each encoded request to a func() (Response, error) that runs it once.
	calls sync.Map
}

// NewFunction returns a Function that runs do. It calls Serve, so use it to initialize a package variable.
func NewFunction[Request, Response any](name string, do func(Request) Response) *Function[Request, Response] {
	Serve(name, func(r Request) (Response, error) { return do(r), nil })
	return &Function[Request, Response]{pool: NewPool[Request, Response](context.Background(), name)}
}

// Call returns the function's result, which the caller must not modify. An error means that there is no
// result, usually because of a limit.
func (f *Function[Request, Response]) Call(request Request) (Response, error) {
	key, err := cbor.Marshal(request)
	if err != nil {
		return *new(Response), err
	}
	once, _ := f.calls.LoadOrStore(string(key), sync.OnceValues(func() (Response, error) {
		response, _, err := f.pool.Call(request, functionCPULimit)
		return response, err
	}))
	return once.(func() (Response, error))()
}
