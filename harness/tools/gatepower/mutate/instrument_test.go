package mutate

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/tools/gatepower/mutate/switches"
)

const sampleProgram = `package main

import "fmt"

func clamp(n int) int {
	if n > 2 {
		n = n - 1
	}
	return n
}

func main() { fmt.Print(clamp(2), clamp(5)) }
`

func TestEachMutationChangesTheProgramOnlyWhenItIsOn(t *testing.T) {
	t.Parallel()
	var points []Point
	rewritten, err := rewrite("example.com/m", "main.go", []byte(sampleProgram), &points)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"main.go": string(rewritten),
		"switches/switches.go": string(switchesSource),
		"go.mod":               "module example.com/m\ngo 1.24\n"} {
		_ = os.MkdirAll(filepath.Join(dir, "switches"), 0o755) // writing reports the error
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", "sample", ".")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s\n%s", err, out, rewritten)
	}
	var got []string
	for number, p := range points {
		cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "sample"))
		cmd.Env = []string{fmt.Sprint(switches.MutationsVariable, "=", number)}
		if out, _ := cmd.Output(); p.Kind != Statement || string(out) != "2 4" {
			got = append(got, fmt.Sprintf("%s: %s", p.Kind, out))
		}
	}
	const want = "early return: 0 0; negated condition: 1 5; off by one: 1 4; dropped assignment: 2 5; " +
		"off by one: 2 5; dropped call: "
	if strings.Join(got, "; ") != want {
		t.Errorf("got %q, want %q", strings.Join(got, "; "), want)
	}
}
