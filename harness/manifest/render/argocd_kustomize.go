//lint:file-ignore SA1019 Users' kustomizations still have the deprecated fields.

package render

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/kustomize/api/types"
)

// kustomizeOptions is the kustomize block of an Application's source.
type kustomizeOptions struct {
	NamePrefix                string            `json:"namePrefix"`
	NameSuffix                string            `json:"nameSuffix"`
	Namespace                 string            `json:"namespace"`
	Images                    []string          `json:"images"`
	CommonLabels              map[string]string `json:"commonLabels"`
	LabelWithoutSelector      bool              `json:"labelWithoutSelector"`
	LabelIncludeTemplates     bool              `json:"labelIncludeTemplates"`
	CommonAnnotations         map[string]string `json:"commonAnnotations"`
	CommonAnnotationsEnvsubst bool              `json:"commonAnnotationsEnvsubst"`
	Patches                   []types.Patch     `json:"patches"`
	Components                []string          `json:"components"`
	IgnoreMissingComponents   bool              `json:"ignoreMissingComponents"`
	Replicas                  []struct {
		Name  string             `json:"name"`
		Count intstr.IntOrString `json:"count"`
	} `json:"replicas"`

	// These fields are valid, but Reckon has no use for them.
	Version                any `json:"version"`
	KubeVersion            any `json:"kubeVersion"`
	APIVersions            any `json:"apiVersions"`
	ForceCommonLabels      any `json:"forceCommonLabels"`
	ForceCommonAnnotations any `json:"forceCommonAnnotations"`
}

// planAppKustomization queues the Kustomize build of a source.
func (p *planner) planAppKustomization(d *appSource) error {
	edits, err := d.kustomizeEdits()
	if err != nil {
		return err
	}
	if d.Kustomize.IgnoreMissingComponents {
		edits.Components = p.existingComponents(d.dir, edits.Components)
	}
	p.planKustomization(kustomizeRequest{identity: d.identity(p), dir: d.dir, edits: edits,
		declaredBy: &d.app.Object, editsAt: slices.Concat(d.at, []string{"kustomize"})})
	return nil
}

// kustomizeEdits returns the changes that Argo CD makes to the source's kustomization.
func (d *appSource) kustomizeEdits() (types.Kustomization, error) {
	o := d.Kustomize
	out := types.Kustomization{NamePrefix: o.NamePrefix, NameSuffix: o.NameSuffix, Namespace: o.Namespace, Patches: o.Patches,
		Components: slices.Clone(o.Components), CommonAnnotations: o.CommonAnnotations}
	if o.CommonAnnotationsEnvsubst {
		out.CommonAnnotations = d.envInValues(o.CommonAnnotations)
	}
	if labels := d.envInValues(o.CommonLabels); o.LabelWithoutSelector && labels != nil {
		out.Labels = []types.Label{{Pairs: labels, IncludeTemplates: o.LabelIncludeTemplates}}
	} else {
		out.CommonLabels = labels // Argo CD sets this deprecated field
	}
	for _, image := range o.Images {
		out.Images = append(out.Images, parseImageOverride(d.env(image)))
	}
	for i, one := range o.Replicas {
		count, err := strconv.ParseInt(one.Count.String(), 10, 32)
		if err != nil {
			return out, atField(fmt.Errorf("the replica count %q is not an integer", one.Count.String()),
				"kustomize", "replicas", fmt.Sprint(i))
		}
		out.Replicas = append(out.Replicas, types.Replica{Name: one.Name, Count: count})
	}
	return out, nil
}

func (d *appSource) envInValues(pairs map[string]string) map[string]string {
	if len(pairs) == 0 {
		return nil
	}
	out := map[string]string{}
	for key, value := range pairs {
		out[key] = d.env(value)
	}
	return out
}

// parseImageOverride reads an argument of `kustomize edit set image`: [old=]name[:tag][@digest].
func parseImageOverride(text string) types.Image {
	var out types.Image
	old, image, renamed := strings.Cut(text, "=")
	image, out.Digest, _ = strings.Cut(cmp.Or(image, old), "@")
	if colon := strings.LastIndex(image, ":"); colon > strings.LastIndex(image, "/") {
		image, out.NewTag = image[:colon], image[colon+1:]
	}
	out.Name = image
	if renamed {
		out.Name, out.NewName = old, image
	}
	return out
}
