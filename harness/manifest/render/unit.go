package render

import (
	"errors"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/manifest"
)

// A unit is something that is rendered as a whole: a Helm release or a kustomization.
type unit interface {
	identity() identity
	// objects renders the unit. Units may be rendered concurrently.
	objects() ([]output, error)
	// withFiles returns a copy of the unit that reads the given texts in place of those files.
	withFiles(replacedFiles) (unit, error)
}

// identity tells how a unit is deployed.
type identity struct {
	// name is unique among units, and becomes the RenderingID of its objects.
	name string
	// deployedAs and application become the fields of manifest.Object with those names.
	deployedAs  string
	application *manifest.Object
	// namespace is for objects without one.
	namespace string
	// isRelease is set for a Helm release.
	isRelease bool
}

// mark records on an object that the unit deploys it.
func (id identity) mark(o *manifest.Object) {
	o.RenderingID, o.DeployedAs, o.Application = id.name, id.deployedAs, id.application
	o.IsFromRelease = id.isRelease
	if o.GetNamespace() == "" {
		o.SetNamespace(id.namespace)
	}
}

// replacedFiles maps file names, as in Origin.File, to texts that replace their content.
type replacedFiles map[string][]byte

// object returns an object as it is in the replaced text of its file. It returns o itself if the
// file is not replaced.
func (f replacedFiles) object(o manifest.Object) (manifest.Object, error) {
	text, replaced := f[o.File]
	if !replaced {
		return o, nil
	}
	same := slices.DeleteFunc(manifest.Parse(o.File, text).Objects, func(n manifest.Object) bool {
		return n.GetKind() != o.GetKind() || n.GetName() != o.GetName() || n.GetNamespace() != "" && n.GetNamespace() != o.GetNamespace()
	})
	if len(same) != 1 {
		return o, fmt.Errorf("%s does not define %s exactly once", o.File, o)
	}
	return same[0], nil
}

// errNotRendered is returned for an object from a plain manifest.
var errNotRendered = errors.New("the object comes from a plain manifest")

// renderAgain renders the unit that produced o with some files replaced, and returns all of its
// objects. It may be called concurrently.
func (s *Result) renderAgain(o manifest.Object, files replacedFiles) ([]manifest.Object, error) {
	u := s.units[o.RenderingID]
	if u == nil {
		return nil, errNotRendered
	}
	return renderWith(u, files)
}

// renderWith renders a unit with some files replaced.
func renderWith(u unit, files replacedFiles) ([]manifest.Object, error) {
	u, err := u.withFiles(files)
	if err != nil {
		return nil, err
	}
	made, err := u.objects()
	var out []manifest.Object
	for _, one := range made {
		if one.err != nil {
			return nil, one.err
		}
		for _, o := range one.objects {
			u.identity().mark(&o)
			out = append(out, o)
		}
	}
	return out, err
}

// location returns where the Application of a unit is defined, or else the unit's name.
func (id identity) location() string {
	if id.application != nil {
		return id.application.Location()
	}
	return id.name
}
