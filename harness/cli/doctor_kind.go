package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/cluster/providers"
)

// diagnoseKind checks the additional prerequisites of kind clusters.
func (a *app) diagnoseKind(ctx context.Context) []diagnosis {
	root, err := a.clustersDir()
	if err != nil {
		return []diagnosis{{what: err.Error()}}
	}
	var out []diagnosis
	for _, f := range kind.CheckHost(ctx, providers.KindClustersDir(root), 1) {
		out = append(out, diagnosis{ok: f.OK, optional: true, what: fmt.Sprintf("kind: %s", f.Message)})
	}
	return out
}

// diagnoseNodeBuild checks whether this machine can build a kind node image.
func diagnoseNodeBuild(ctx context.Context) diagnosis {
	var missing []string
	for _, tool := range []string{"debootstrap", "gcc", "pkg-config"} {
		if _, err := exec.LookPath(tool); err != nil {
			missing = append(missing, tool)
		}
	}
	err := exec.CommandContext(ctx, "pkg-config", "--exists", "libseccomp").Run()
	if ctx.Err() != nil {
		return diagnosis{optional: true,
			what: fmt.Sprintf("kind: cannot determine whether a node image can be built: pkg-config: %v", context.Cause(ctx))}
	}
	if err != nil {
		missing = append(missing, "libseccomp-dev")
	}
	if os.Geteuid() != 0 {
		missing = append(missing, "root privileges")
	}
	if len(missing) > 0 {
		return diagnosis{optional: true, what: "kind: cannot build a node image without " + strings.Join(missing, ", ") +
			" (Debian package names); only existing or pullable images can be used"}
	}
	return diagnosis{ok: true, optional: true, what: "kind: a node image can be built (reckon build kind-node)"}
}
