package kind

import (
	"context"
	"fmt"
	"os"

	"sigs.k8s.io/kind/pkg/cluster/nodes"
	"sigs.k8s.io/kind/pkg/cluster/nodeutils"
	kindexec "sigs.k8s.io/kind/pkg/exec"
)

// loadImage imports an archive into a node's containerd and unpacks it, so that the first pod does
// not wait. It uses kind's function, which detects the node's snapshotter.
func loadImage(ctx context.Context, node nodes.Node, archive string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	return explainNodeError(ctx, nodeutils.LoadImageArchive(contextNode{node, ctx}, f))
}

// explainNodeError replaces the error of a command on a node with the end of its output.
func explainNodeError(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if run := kindexec.RunErrorForError(err); run != nil {
		return explainDiskError(fmt.Errorf("%w: %s", run.Inner, lastLines(string(run.Output))))
	}
	return err
}

// contextNode is a node whose commands are canceled with ctx.
type contextNode struct {
	nodes.Node
	ctx context.Context
}

// Command calls CommandContext with the node's context.
func (b contextNode) Command(name string, args ...string) kindexec.Cmd {
	return b.CommandContext(b.ctx, name, args...)
}
