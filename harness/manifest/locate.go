package manifest

import (
	"os"
	"path/filepath"
	"strings"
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

// SelectByKindAndName returns the objects of a kind whose name or namespace/name equals name. An empty name
// matches all of them. For error messages, it also returns the namespace/name of every object of
// that kind.
func SelectByKindAndName(objects []Object, kind, name string) (found []Object, names []string) {
	for _, o := range objects {
		if o.GetKind() != kind {
			continue
		}
		full := strings.TrimPrefix(o.String(), kind+" ")
		if names = append(names, full); name == "" || name == full || name == o.GetName() {
			found = append(found, o)
		}
	}
	return found, names
}
