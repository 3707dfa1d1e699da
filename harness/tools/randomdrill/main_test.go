package main

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// The seed and the number of scripts are those of `make test-random`.
func TestEveryDrawHasAScript(t *testing.T) {
	for _, version := range []string{"v1.8.2", "v1.9.2", "v1.10.1"} {
		for n := range uint64(200) {
			params, err := randomParams(rand.New(rand.NewPCG(1, n)), version)
			if err != nil || !strings.Contains(params, "script: ") {
				t.Errorf("%s, script %d: got %q and %v, want parameters with a script", version, n+1, params, err)
			}
		}
	}
}
