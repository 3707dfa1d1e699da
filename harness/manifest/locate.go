package manifest

import (
	"os"
	"path/filepath"
)

// Locate is where a path in a drill file leads: from the file's directory or, where
// nothing is there, from the working directory.
func Locate(dir, path string) string {
	if dir == "" || dir == "." || path == "" || path == Stdin || filepath.IsAbs(path) {
		return path
	}
	from := filepath.Join(dir, path)
	if _, err := os.Stat(from); err != nil {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return from
}
