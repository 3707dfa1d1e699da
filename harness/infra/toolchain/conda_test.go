package toolchain

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// client is a fake conda client that can install one version.
const client = `#!/bin/sh
for a; do
  [ "$last" = --prefix ] && prefix=$a
  last=$a
done
if [ "$last" != widget-server=1.0.0 ]; then
  echo "error    libmamba Could not solve for environment specs"
  echo "    The following package could not be installed"
  echo "    └─ $last * does not exist (perhaps a typo or a missing channel)."
  exit 1
fi
mkdir -p "$prefix/bin" "$prefix/conda-meta"
printf '#!/bin/sh\necho packaged\n' >"$prefix/bin/widgetd"
chmod +x "$prefix/bin/widgetd"
echo '{"fn": "widget-server-1.0.0-h0_0.conda", "sha256": "abc"}' >"$prefix/conda-meta/widget-server-1.0.0-h0_0.json"
`

func TestCondaSource(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	c := widget()
	c.Assets, c.CondaPackages = nil, map[string][]string{"widget-server": {"widgetd"}}
	b.builder.Components, b.builder.AllowedSources = []Component{c}, []string{FromConda}
	tools := t.TempDir()
	b.builder.Env = append(b.builder.Env, "PATH="+tools+":/usr/bin:/bin")
	if _, err := b.builder.Build(t.Context(), Request{Component: "widget"}); !errors.Is(err, ErrNoConda) {
		t.Errorf("without a client: %v", err)
	}
	if err := os.WriteFile(filepath.Join(tools, "mamba"), []byte(client), 0o755); err != nil {
		t.Fatal(err)
	}
	a := b.build(Request{Component: "widget"})
	path, _ := a.BinaryPath("widgetd")
	if out := run(t, path); out != "packaged" || a.Origin.Kind != FromConda ||
		a.Origin.Downloads[0] != "widget-server-1.0.0-h0_0.conda@sha256:abc" {
		t.Errorf("the program says %q, its origin %+v", out, a.Origin)
	}
	_, err := b.builder.Build(t.Context(), Request{Component: "widget", Version: "v1.1.0"})
	if err == nil || !strings.Contains(err.Error(), "widget-server=1.1.0 * does not exist") || strings.Contains(err.Error(), "libmamba") {
		t.Errorf("a version that there is not: %v", err)
	}
	b.noLeftovers()
}
