package toolchain

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestTraefikIsNeverCompiledFromItsModule(t *testing.T) {
	t.Parallel()
	b := &Builder{CacheDir: t.TempDir(), Env: []string{}}
	p, err := b.plan(Request{Component: "traefik"})
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, c := range p.candidates {
		kinds = append(kinds, c.artifact.Origin.Kind)
	}
	if want := []string{FromRelease, FromConda}; !slices.Equal(kinds, want) {
		t.Errorf("sources %v, want %v", kinds, want)
	}
	b.AllowedSources = []string{FromModule}
	_, err = b.Build(t.Context(), Request{Component: "traefik"})
	if !errors.Is(err, ErrVersionUnavailable) || !strings.Contains(err.Error(), "RECKON_SOURCE") {
		t.Errorf("with only the source module: %v", err)
	}
}
