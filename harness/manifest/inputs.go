package manifest

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// An Input is a document, or a file or directory that is not split into documents. The inputs of a
// ParseResult account for everything below the paths that were read.
type Input struct {
	File string
	// Line is 0 for a whole file or directory.
	Line int
	// Kind and Name are empty unless the input is an object.
	Kind, Name string
	State      InputState
	// Reason explains the state. It is empty for an object that is used.
	Reason string

	// RealPath is the file's absolute path without symbolic links.
	RealPath string
	// Chart is the directory of the Helm chart that the file is a part of, or "".
	Chart string
	// IsExported is set for an object that was exported from a cluster.
	IsExported bool
	// IsExcluded is set for a file or directory that the user has excluded.
	IsExcluded bool
	// IsEmpty is set for a YAML or JSON file without content. IsUnidentified is set for a document that
	// cannot be parsed and does not show what it was meant to be. Both may be damaged manifests.
	IsEmpty, IsUnidentified bool
}

// InputState tells what became of an Input.
type InputState string

// The values are part of the JSON report.
const (
	InputUsed       InputState = "used"
	InputIrrelevant InputState = "not-relevant"
	InputUnreadable InputState = "unreadable"
)

// Location returns the file, and the line if the input has one.
func (in Input) Location() string {
	if in.Line == 0 {
		return in.File
	}
	return in.File + ":" + strconv.Itoa(in.Line)
}

// inputs returns the documents of a parsed file in order, or the file itself if it has none.
func (f *file) inputs() []Input {
	var out []Input
	for _, o := range f.Objects {
		in := Input{File: f.name, Line: o.Line, Kind: o.GetKind(), Name: o.GetName(), State: InputUsed, IsExported: o.GetUID() != ""}
		if !isKnownKind(o.GroupVersionKind()) && !isEntryKind(o.GetKind()) && !isReadOnDemand(o) {
			in.State, in.Reason = InputIrrelevant, "no rule reads objects of this kind"
		}
		out = append(out, in)
	}
	for _, p := range f.Problems {
		in := Input{File: p.File(), State: InputIrrelevant, Reason: p.Text, IsUnidentified: p.IsUnidentified}
		in.Line, _ = strconv.Atoi(strings.TrimPrefix(p.Location, in.File+":")) // 0 for a whole file
		if p.MayHideWorkload() {
			in.State = InputUnreadable
		}
		out = append(out, in)
	}
	if len(out) == 0 {
		out = append(out, Input{File: f.name, State: InputIrrelevant, Reason: "the file is empty", IsEmpty: true})
	}
	for i := range out {
		out[i].RealPath = f.realPath
	}
	slices.SortStableFunc(out, func(a, b Input) int { return cmp.Compare(a.Line, b.Line) })
	return out
}
