//go:build !linux

package embedded

import (
	"os"

	"reckon.dev/reckon/harness/infra/process"
)

func reserveName(int) (*os.File, error) { return nil, process.ErrUnsupported }
