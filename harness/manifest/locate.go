package manifest

import (
	"os"
	"path/filepath"
)

// Locate resolves a path in a drill file. It tries the file's directory first, then the working
// directory.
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
