package kind

import (
	"context"
	"fmt"
	"os"

	"sigs.k8s.io/kind/pkg/cluster/nodes"
	"sigs.k8s.io/kind/pkg/cluster/nodeutils"
	kindexec "sigs.k8s.io/kind/pkg/exec"
)

// loadImage imports an archive into containerd, under the names that it holds, and
// unpacks it at once, so that the first pod does not wait for it. kind's own function
// asks the node for its snapshotter, which is not always the default one.
func loadImage(ctx context.Context, node nodes.Node, archive string) error {
	f, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer f.Close()
	err = nodeutils.LoadImageArchive(bound{node, ctx}, f)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if run := kindexec.RunErrorForError(err); run != nil {
		return explain(fmt.Errorf("%w: %s", run.Inner, lastLines(string(run.Output))))
	}
	return err
}

// bound is a node whose commands end with a context.
type bound struct {
	nodes.Node
	ctx context.Context
}

// Command is CommandContext.
func (b bound) Command(name string, args ...string) kindexec.Cmd {
	return b.CommandContext(b.ctx, name, args...)
}
