package strictyaml

import "path/filepath"

// Dir is the directory of the file that the node is from, "" for one that is from none,
// such as a flag's.
func (n Node) Dir() string {
	if n.doc == nil || n.doc.flat {
		return ""
	}
	return filepath.Dir(n.doc.Source)
}
