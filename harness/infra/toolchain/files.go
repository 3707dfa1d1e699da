package toolchain

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// copyFile copies the named file of a file system to a new file.
func copyFile(from fs.FS, name, to string, mode fs.FileMode) error {
	f, err := from.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	return writeFile(f, to, mode)
}

// writeFile creates a new file and its parent directories. It fails if the file exists.
func writeFile(from io.Reader, to string, mode fs.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Close())
}

// writeJSON writes a value to a file as JSON.
func writeJSON(file string, value any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(file, raw, 0o644)
}

// walkFiles calls visit for each file below root, in lexical order. name is the file's path
// relative to root, and file is its full path.
func walkFiles(root string, visit func(name, file string, info fs.FileInfo) error) error {
	return filepath.Walk(root, func(file string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}
		name, err := filepath.Rel(root, file)
		if err != nil {
			return err
		}
		return visit(name, file, info)
	})
}
