package kind

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	"sigs.k8s.io/kind/pkg/cluster/nodes"

	"reckon.dev/reckon/harness/infra/cluster"
)

var (
	imageIDPattern = regexp.MustCompile(`^(sha256:)?[0-9a-f]{12,64}$`)
	// An engine would take a name such as "db" for the beginning of an ID.
	hexNamePattern = regexp.MustCompile(`^[0-9a-f]{1,11}$`)
)

// localImage is an image in the container engine.
type localImage struct{ id, platform string }

// LoadUserImage implements cluster.ApplicationHost. It copies each image ID only once.
func (c *Cluster) LoadUserImage(ctx context.Context, ref string) (string, error) {
	image, err := c.engine.obtainImage(ctx, ref)
	if err != nil {
		return "", err
	}
	nodeImage, err := c.engine.inspectImage(ctx, c.image.id)
	if err != nil {
		return "", err
	}
	if image.platform != nodeImage.platform {
		return "", &cluster.ImageError{Ref: ref,
			Reason: fmt.Sprintf("it is built for %s; build or pull it for %s", image.platform, nodeImage.platform)}
	}
	c.loading.Lock()
	defer c.loading.Unlock()
	// With the ID as the tag, every form of reference works, and no image can replace another.
	loaded := "localhost/reckon/user-image:" + strings.TrimPrefix(image.id, "sha256:")
	if slices.Contains(c.userImages, image.id) {
		return loaded, nil
	}
	for _, node := range c.members {
		if err := c.engine.streamImage(ctx, image.id, node, loaded); err != nil {
			return "", fmt.Errorf("loading image %s into node %s: %w", ref, node, err)
		}
	}
	c.userImages = append(c.userImages, image.id)
	return loaded, nil
}

// obtainImage returns the engine's image for a reference, which it pulls if it is missing.
func (e engine) obtainImage(ctx context.Context, ref string) (localImage, error) {
	parsed, err := name.ParseReference(ref)
	if err != nil || strings.HasPrefix(ref, "-") {
		return localImage{}, &cluster.ImageError{Ref: ref, Reason: "it is not a valid image reference"}
	}
	source := ref
	if hexNamePattern.MatchString(ref) {
		source += ":latest"
	}
	image, err := e.inspectImage(ctx, source)
	if _, isMissing := errors.AsType[*exec.ExitError](err); isMissing && !imageIDPattern.MatchString(ref) {
		if e.name == "podman" { // it does not complete short names as Kubernetes does
			source = parsed.Name()
		}
		_, err = e.run(ctx, "pull", "--quiet", source)
		if err == nil {
			image, err = e.inspectImage(ctx, source)
		}
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		_, reason, _ := strings.Cut(err.Error(), exit.Error()+": ")
		return localImage{}, &cluster.ImageError{Ref: ref, Reason: fmt.Sprintf("%s does not have it and cannot pull it (%s); "+
			"build it, or name another with --map-image", e.name, strings.TrimPrefix(reason, "Error response from daemon: "))}
	}
	return image, err
}

func (e engine) inspectImage(ctx context.Context, ref string) (localImage, error) {
	out, err := e.run(ctx, "image", "inspect", "--format", "{{.Id}} {{.Os}}/{{.Architecture}}", ref)
	id, platform, _ := strings.Cut(out, " ")
	return localImage{id, platform}, err
}

// importScript imports the archive on stdin under the name $1. kind's function cannot name an image,
// and fails if the engine has only one platform of a multi-platform image.
const importScript = `snapshotter=$(containerd config dump | sed -n "s/^ *snapshotter = ['\"]\(..*\)['\"]$/\1/p" | head -1)
exec ctr --namespace=k8s.io images import --snapshotter="$snapshotter" --index-name="$1" -`

// streamImage pipes an image into a node, so that not even a crash leaves a file behind.
func (e engine) streamImage(ctx context.Context, id string, node nodes.Node, as string) error {
	saving, stop := context.WithCancel(ctx)
	defer stop()
	var stderr bytes.Buffer
	save := exec.CommandContext(saving, e.name, "save", id)
	save.Stderr, save.WaitDelay = &stderr, settleDelay
	archive, err := save.StdoutPipe()
	if err != nil {
		return err
	}
	if err := save.Start(); err != nil {
		return err
	}
	err = node.CommandContext(ctx, "sh", "-c", importScript, "-", as).SetStdin(archive).Run()
	stop()
	_ = save.Wait() // an incomplete archive fails the import
	if err != nil && ctx.Err() == nil && stderr.Len() > 0 {
		return explainDiskError(fmt.Errorf("%s save: %s", e.name, lastLines(stderr.String())))
	}
	return explainNodeError(ctx, err)
}
