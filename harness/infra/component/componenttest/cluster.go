// Package componenttest gives tests a real cluster, and images of components in
// it.
package componenttest

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// Cluster makes a kind cluster that goes with the test. It skips the test where
// real clusters are not wanted: they take half a minute each.
func Cluster(t *testing.T, workers int) *kind.Cluster {
	t.Helper()
	tier.Kind(t)
	provider := providers.Kind(providers.Means{Root: filepath.Join(t.TempDir(), "clusters"), Builder: &toolchain.Builder{}, NodeImage: "build", Progress: progress(t)})
	provider.Config.Nodes = 1 + workers
	c, err := kind.Up(t.Context(), provider.Config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Down(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return c
}

func progress(t *testing.T) func(string) {
	return func(step string) { t.Log(time.Now().Format("05.0"), step) }
}

// Image is a component that the nodes of a cluster have an image of.
type Image struct {
	Ref      string
	Artifact toolchain.Artifact
}

// Load puts an image of a component into the nodes.
func Load(t *testing.T, c *kind.Cluster, req toolchain.Request, user string) Image {
	t.Helper()
	b := &toolchain.Builder{}
	req.Unedited = true
	a, err := b.Build(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	img, err := b.Image(t.Context(), a, toolchain.ImageSpec{User: user})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.LoadImages(t.Context(), img.Path); err != nil {
		t.Fatal(err)
	}
	return Image{Ref: img.Ref, Artifact: a}
}
