package livedrill

import (
	"context"
	"path/filepath"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// rejectingClient answers 422 Invalid to its first patches.
type rejectingClient struct {
	client.Client
	rejections, patches int
	// races is the number of patches that coincide with another client's change of the spec.
	races int
}

func (c *rejectingClient) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	o.SetGeneration(int64(1 + min(c.patches, c.races)))
	return nil
}

func (c *rejectingClient) Patch(context.Context, client.Object, client.Patch, ...client.PatchOption) error {
	c.patches++
	if c.patches > c.rejections {
		return nil
	}
	return apierrors.NewInvalid(schema.GroupKind{Kind: "Rollout"}, "checkout", nil)
}

func TestChangeRetriesOnlyAfterConcurrentChange(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rejections, races, wantPatches int
		wantInvalid                    bool
	}{
		"accepted":                 {wantPatches: 1},
		"invalid value":            {rejections: 99, wantPatches: 1, wantInvalid: true},
		"two races":                {rejections: 2, races: 2, wantPatches: 3},
		"race, then invalid value": {rejections: 99, races: 1, wantPatches: 2, wantInvalid: true},
		"endless races":            {rejections: 99, races: 99, wantPatches: maxWriteAttempts, wantInvalid: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := &rejectingClient{rejections: c.rejections, races: c.races}
			rollout := &target{client: server, journal: &Journal{path: filepath.Join(t.TempDir(), "journal")}}
			err := rollout.change(t.Context(), replicasField, func(*unstructured.Unstructured) (any, error) { return 3, nil })
			if c.wantInvalid && !apierrors.IsInvalid(err) || !c.wantInvalid && err != nil {
				t.Errorf("error is %v, want Invalid: %t", err, c.wantInvalid)
			}
			if server.patches != c.wantPatches {
				t.Errorf("%d patches were sent, want %d", server.patches, c.wantPatches)
			}
		})
	}
}
