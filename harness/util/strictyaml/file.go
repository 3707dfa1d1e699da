package strictyaml

import "path/filepath"

// Dir returns the directory of the node's file, or "" if the node came from a flag.
func (n Node) Dir() string {
	if n.doc == nil || n.doc.flat {
		return ""
	}
	return filepath.Dir(n.doc.Source)
}
