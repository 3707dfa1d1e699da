package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyCertainlyCrashedClustersAreRemoved(t *testing.T) {
	t.Parallel()
	exit := func(s *State) { s.Owner.StartTicks-- }
	cases := map[string]struct {
		change             func(*State)
		abandoned, crashed bool
	}{
		"running":            {func(*State) {}, false, false},
		"killed":             {exit, true, true},
		"kept":               {func(s *State) { exit(s); s.Detached, s.Phase = true, PhaseReady }, false, false},
		"killed-before-kept": {func(s *State) { exit(s); s.Detached = true }, true, true},
		"other-container":    {func(s *State) { exit(s); s.PIDNamespace = "pid:[1]" }, false, false},
		"other-boot":         {func(s *State) { s.Owner.BootID, s.PIDNamespace = "other", "pid:[1]" }, true, false},
		"other-machine":      {func(s *State) { s.Owner.BootID = "other" }, true, false},
		"older-release":      {func(s *State) { exit(s); s.PIDNamespace = "" }, true, false},
	}
	root := t.TempDir()
	for name := range cases {
		if err := os.Mkdir(filepath.Join(root, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range cases {
		s, err := NewState(Options{Name: name}, "")
		if err != nil {
			t.Fatal(err)
		}
		c.change(&s)
		if err := WriteState(filepath.Join(root, name), s); err != nil {
			t.Fatal(err)
		}
		if s.IsAbandoned() != c.abandoned {
			t.Errorf("%s: abandoned is %t", name, s.IsAbandoned())
		}
	}
	removed, err := RemoveCrashed(t.Context(), root, func(name string, _ *State) error { return os.RemoveAll(filepath.Join(root, name)) })
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range cases {
		_, err := os.Stat(filepath.Join(root, name))
		if (err != nil) != c.crashed || slices.Contains(removed, name) != c.crashed {
			t.Errorf("%s: %v, removed %q", name, err, removed)
		}
	}
}
