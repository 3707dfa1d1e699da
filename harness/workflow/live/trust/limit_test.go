package trust_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

func TestOversizedFileIsNotRead(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), trust.DefaultFile)
	if err := errors.Join(os.WriteFile(path, nil, 0o644), os.Truncate(path, 8<<30)); err != nil {
		t.Fatal(err)
	}
	if _, err := trust.AddCluster(path, trust.Cluster{}); !errors.Is(err, bounded.ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}
