package testplan

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

// movingTags are image tags that usually name the newest build.
var movingTags = []string{"latest", "main", "master"}

// movingImageCaveat returns why a rollback may not restore the old build, or "".
func (w *testedWorkload) movingImageCaveat() string {
	for _, container := range tree.MapsAt(w.manifests.PodTemplate(w.Object), "spec", "containers") {
		image := tree.StringAt(container, "image")
		if tag := image[strings.LastIndexByte(image, ':')+1:]; slices.Contains(movingTags, tag) {
			return fmt.Sprintf("its image has the tag %s, so a rollback may not restore the old build unless your pipeline sets another tag", tag)
		}
	}
	return ""
}
