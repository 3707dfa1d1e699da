package manifest

import (
	"os"
	"path/filepath"
)

// ResolveDrillPath resolves a path in a drill file. It tries the file's directory first, then the working
// directory.
func ResolveDrillPath(dir, path string) string {
	if dir == "" || dir == "." || path == "" || path == StdinPath || filepath.IsAbs(path) {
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

// ResolveRelativePath resolves a relative path against dir. It leaves "-", which means standard input,
// unchanged.
func ResolveRelativePath(dir, path string) string {
	if dir == "" || path == StdinPath || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
