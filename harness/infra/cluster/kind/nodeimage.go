package kind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/poll"
)

// ErrNoNodeImage means that the node image is missing and cannot be built or pulled.
var ErrNoNodeImage = errors.New("no kind node image is available")

// NodeImageLabel marks node images that reckon built.
const NodeImageLabel = "dev.reckon=kind-node"

// resolvedImage is the reference and ID of an image that the container engine has locally.
type resolvedImage struct{ ref, id string }

// resolve ensures that the engine has the node image. It prefers a local image to pulling or
// building one.
func (n NodeImage) resolve(ctx context.Context, e engine, progress func(string)) (resolvedImage, error) {
	switch n.Source {
	case "", "auto":
		return n.auto(ctx, e, progress)
	case "build":
		return n.build(ctx, e, progress)
	}
	return ensureImage(ctx, e, n.Source, progress)
}

func (n NodeImage) auto(ctx context.Context, e engine, progress func(string)) (resolvedImage, error) {
	pinned := pinnedImage(n.KubernetesVersion)
	for _, ref := range slices.Compact([]string{e.reference(pinned), e.reference(tagOf(pinned))}) {
		if id, err := e.imageID(ctx, ref); err != nil || id != "" {
			return resolvedImage{ref, id}, err
		}
	}
	if n.Build != nil && n.IsCached != nil && n.IsCached(ctx) {
		return n.build(ctx, e, progress)
	}
	got, pullErr := pull(ctx, e, e.reference(pinned), progress)
	if pullErr == nil || ctx.Err() != nil {
		return got, pullErr
	}
	if tagOf(pinned) == pinned {
		pullErr = fmt.Errorf("%w (kind publishes node images for Kubernetes %s)", pullErr, publishedVersions())
	}
	if n.Build == nil {
		return got, pullErr
	}
	progress(fmt.Sprintf("cannot pull %s; building a node image instead", tagOf(pinned)))
	got, err := n.build(ctx, e, progress)
	if err != nil && ctx.Err() == nil {
		return got, fmt.Errorf("%w; pulling also failed: %w", err, pullErr)
	}
	return got, err
}

// ensureImage returns the image ref, pulling it if the engine does not have it.
func ensureImage(ctx context.Context, e engine, ref string, progress func(string)) (resolvedImage, error) {
	id, err := e.imageID(ctx, ref)
	if err != nil || id != "" {
		return resolvedImage{ref, id}, err
	}
	return pull(ctx, e, ref, progress)
}

// pullAttempts is how often a pull is tried, pullPause apart, so that a brief network failure does
// not trigger a half-hour build. kind tries five times.
const pullAttempts = 3

var pullPause = 2 * time.Second

func pull(ctx context.Context, e engine, ref string, progress func(string)) (resolvedImage, error) {
	progress("pulling " + ref)
	_, err := e.run(ctx, "pull", "--quiet", ref)
	for again := 1; again < pullAttempts && err != nil && ctx.Err() == nil && !isPermanent(err); again++ {
		if poll.Sleep(ctx, pullPause) == nil {
			_, err = e.run(ctx, "pull", "--quiet", ref)
		}
	}
	if ctx.Err() != nil {
		return resolvedImage{}, context.Cause(ctx)
	}
	if err != nil {
		return resolvedImage{}, fmt.Errorf("%w: %s is not in the local image store and cannot be pulled: %w", ErrNoNodeImage, ref, err)
	}
	id, err := e.imageID(ctx, ref)
	return resolvedImage{ref, id}, err
}

// isPermanent reports whether retrying a failed pull is pointless: the image does not exist, the
// disk is full, or the engine hangs.
func isPermanent(err error) bool {
	return errors.Is(err, errTimeout) || mentionsAny(err, "manifest unknown", "not found", "no space left on device")
}

// build builds Reckon's node image and loads it into the engine if it is missing.
func (n NodeImage) build(ctx context.Context, e engine, progress func(string)) (resolvedImage, error) {
	if n.Build == nil {
		return resolvedImage{}, fmt.Errorf("%w: no image builder is configured", ErrNoNodeImage)
	}
	archive, err := n.Build(ctx)
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w: %w", ErrNoNodeImage, err)
	}
	if err != nil {
		return resolvedImage{}, err
	}
	id, err := e.imageID(ctx, archive.Ref)
	if err != nil || id != "" {
		return resolvedImage{archive.Ref, id}, err
	}
	progress("loading the node image " + archive.Ref)
	if _, err := e.run(ctx, "load", "--input", archive.Path); err != nil {
		return resolvedImage{}, explainDiskError(err)
	}
	id, err = e.imageID(ctx, archive.Ref)
	if err == nil && id == "" {
		err = fmt.Errorf("%w: %s loaded %s, but the image %s is still missing", ErrNoNodeImage, e.name, archive.Path, archive.Ref)
	}
	return resolvedImage{archive.Ref, id}, err
}

// explainDiskError adds a readable explanation when the engine's disk is full.
func explainDiskError(err error) error {
	if err != nil && strings.Contains(err.Error(), "no space left on device") {
		return fmt.Errorf("the container engine's disk is full: %w", err)
	}
	return err
}
