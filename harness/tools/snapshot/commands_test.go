package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

// notOffline lists the commands that need a cluster or the network, or that inspect this machine.
var notOffline = []string{"run", "chaos", "trust", "watch", "doctor", "build", "cluster", "clean"}

func TestEveryOfflineCommandIsInTheSnapshot(t *testing.T) {
	t.Chdir(root)
	all, err := listCommands(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	help := helpCommands(t.Context(), "")
	all = slices.DeleteFunc(all, func(c command) bool { return slices.Contains(help, c) })
	for _, c := range help[1:] {
		name := strings.TrimSuffix(string(c), "--help")
		isRun := slices.ContainsFunc(all, func(c command) bool { return strings.HasPrefix(string(c)+" ", name) })
		if isRun == slices.Contains(notOffline, strings.Fields(name)[0]) {
			t.Errorf("reckon %smust be either in %s or in notOffline", name, commandsFile)
		}
	}
}

// Both builds would print the same error for a missing input, and the comparison would pass.
func TestTheInputsExist(t *testing.T) {
	t.Chdir(root)
	all, err := readCommands()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		for _, word := range strings.FieldsFunc(string(c), func(r rune) bool { return strings.ContainsRune(" =#@", r) }) {
			isInput := func(dir string) bool { return strings.HasPrefix(word, dir+"/") }
			if _, err := os.Stat(glob(word)[0]); err != nil && slices.ContainsFunc([]string{dataDir, manifestsDir, recordingsDir}, isInput) {
				t.Errorf("reckon %s: %v", c, err)
			}
		}
	}
}

func TestExpand(t *testing.T) {
	for line, want := range map[string][]command{
		"a b":                  {"a b"},
		"a {|-v} {b|c d}":      {"a b", "a c d", "a -v b", "a -v c d"},
		"a {main*.go} *.go":    {"a main.go *.go", "a main_test.go *.go"},
		"a {matches-nothing*}": {"a matches-nothing*"},
	} {
		if got := expand(line); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
