package plan

// A Side is the part of a gate that a cell belongs to.
type Side string

// The sides of a gate. A cell on SideUpgrade runs one version after the other.
const (
	SideOld     Side = "old"
	SideNew     Side = "new"
	SideUpgrade Side = "upgrade"
)

// A Role is the place of a cell in a gate.
type Role struct {
	Side Side `json:"side"`
	// Case is the number of a case whose states are compared, from 1. It is 0 for other cells.
	Case int `json:"case,omitempty"`
}
