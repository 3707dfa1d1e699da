package check_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// Of 300 services, 224 inherit the steps of the example chart and 76 have their own.
func TestThreeHundredServicesByCause(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	dir, n := t.TempDir(), 0
	err := os.CopyFS(filepath.Join(dir, "base"), os.DirFS("../../../manifests/fleet/base"))
	for _, some := range []struct {
		services int
		values   string
	}{
		{180, "replicas: 20"}, {13, "replicas: 40"}, {1, "autoscaling: {min: 20, max: 360}"},
		{10, "replicas: 1"}, {10, "replicas: 1\ncanary: {minPodsPerReplicaSet: 1}"}, {10, "replicas: 1\ncanary: {minPodsPerReplicaSet: 0}"},
		{40, "replicas: 6\ncanary: {steps: [{setWeight: 100}]}"},
		{16, "replicas: 12\ncanary: {steps: [{setWeight: 10}, {setWeight: 50}, {setWeight: 100}]}"},
		{20, "replicas: 8\ncanary: {steps: []}"},
	} {
		for range some.services {
			n++
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, fmt.Sprintf("s%03d.yaml", n)), []byte("tag: v1\n"+some.values), 0o644))
		}
	}
	var text strings.Builder
	r := checkedWithFixes(t, render.Options{BaseDir: dir, ValuesFiles: []string{"{release}.yaml"}}, "base")
	if err := errors.Join(err, report.WriteCheckText(&text, r, 1, report.TextOptions{})); err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "hundreds.txt", []byte(text.String()))
}
