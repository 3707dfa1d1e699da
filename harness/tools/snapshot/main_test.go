package main

import (
	"go/build"
	"slices"
	"strings"
	"testing"
)

// This program is also built against older commits, where a newer package does not exist.
func TestImportsOnlyPackagesOfTheLastRelease(t *testing.T) {
	released := []string{"cli", "util/parallel", "util/unidiff"}
	self, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range self.Imports {
		if name, ok := strings.CutPrefix(path, "reckon.dev/reckon/harness/"); ok && !slices.Contains(released, name) {
			t.Errorf("imports %s; expected one of %v", path, released)
		}
	}
}
