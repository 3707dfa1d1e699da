// Package componenttest creates kind clusters for tests and loads component images into them.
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

// NewCluster creates a kind cluster that is removed when the test ends. It skips the test unless
// kind tests are enabled, because each cluster takes half a minute.
func NewCluster(t *testing.T, workers int) *kind.Cluster {
	t.Helper()
	tier.ReckonPathForKind(t)
	provider := providers.NewKind(providers.Config{ClustersDir: filepath.Join(t.TempDir(), "clusters"),
		Builder: &toolchain.Builder{}, NodeImage: "build", OnProgress: progress(t)})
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

// Image is a component image that has been loaded into a cluster's nodes.
type Image struct {
	Ref      string
	Artifact toolchain.Artifact
}

// LoadImage builds a component's image and loads it into every node.
func LoadImage(t *testing.T, c *kind.Cluster, req toolchain.Request, user string) Image {
	t.Helper()
	b := &toolchain.Builder{}
	req.SkipEdits = true
	a, err := b.Build(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	img, err := b.BuildImage(t.Context(), a, toolchain.ImageSpec{User: user})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.LoadImages(t.Context(), img.Path); err != nil {
		t.Fatal(err)
	}
	return Image{Ref: img.Ref, Artifact: a}
}
