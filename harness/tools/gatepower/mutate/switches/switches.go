// Package switches is copied into the controller that gatepower builds. It marks the statements that run,
// and switches mutations on. It must import only the standard library.
package switches

import (
	"os"
	"strconv"
	"strings"
	"syscall"
)

// These environment variables are read by the controller.
const (
	// MutationsVariable lists the numbers of the mutations that are on, separated by commas.
	MutationsVariable = "RECKON_MUTATIONS"
	// MarksVariable names a file of MaxPoints bytes, in which each point that is reached sets its byte.
	MarksVariable = "RECKON_MARKS"
)

// MaxPoints limits the number of statements and mutations.
const MaxPoints = 1 << 16

var marks, isOn = load()

// load maps the file into memory, so that the marks outlast a process that is killed.
func load() (marks []byte, isOn []bool) {
	marks = make([]byte, MaxPoints)
	if f, err := os.OpenFile(os.Getenv(MarksVariable), os.O_RDWR, 0); err == nil {
		defer f.Close()
		if marks, err = syscall.Mmap(int(f.Fd()), 0, MaxPoints, syscall.PROT_WRITE, syscall.MAP_SHARED); err != nil {
			panic(err)
		}
	}
	isOn = make([]bool, MaxPoints)
	for _, text := range strings.Split(os.Getenv(MutationsVariable), ",") {
		if n, err := strconv.Atoi(text); err == nil {
			isOn[n] = true
		}
	}
	return marks, isOn
}

// Mark notes that a point was reached.
func Mark(point int) { marks[point] = 1 }

// On reports whether a mutation is on, and notes that it was reached.
func On(point int) bool {
	Mark(point)
	return isOn[point]
}

type number interface {
	~int | ~int32 | ~int64 | ~uint | ~uint32 | ~uint64 | ~float32 | ~float64
}

// Plus returns value, or value plus 1 if the mutation is on.
func Plus[T number](point int, value T) T {
	if On(point) {
		return value + 1
	}
	return value
}

// Less returns a < b, or a <= b if the mutation is on.
func Less[T number | ~string | ~uint8](point int, a, b T) bool { return On(point) && a == b || a < b }

// Greater returns a > b, or a >= b if the mutation is on.
func Greater[T number | ~string | ~uint8](point int, a, b T) bool {
	return On(point) && a == b || a > b
}
