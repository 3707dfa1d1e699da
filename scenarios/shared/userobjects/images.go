package userobjects

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/distribution/reference"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
)

// An ImageMap replaces images of the manifests. The zero value replaces none.
type ImageMap struct {
	mappings []imageMapping
	// seen holds the images that were looked up, as they are written. Copies share it.
	seen *sync.Map
}

type imageMapping struct{ name, image string }

// ParseImageMap parses the values of --map-image, each NAME=IMAGE.
func ParseImageMap(flags []string) (ImageMap, error) {
	m := ImageMap{seen: &sync.Map{}}
	for _, flag := range flags {
		name, image, _ := strings.Cut(flag, "=")
		if name == "" || image == "" {
			return ImageMap{}, fmt.Errorf("--map-image %q: expected NAME=IMAGE, such as shop/cart=cart:dev", flag)
		}
		if _, err := reference.ParseNormalizedNamed(image); err != nil {
			return ImageMap{}, fmt.Errorf("--map-image %q: %q is not a valid image; expected one such as cart:dev", flag, image)
		}
		if slices.ContainsFunc(m.mappings, func(other imageMapping) bool { return splitImage(other.name) == splitImage(name) }) {
			return ImageMap{}, fmt.Errorf("--map-image %q: %s is mapped twice; remove one of the flags", flag, name)
		}
		m.mappings = append(m.mappings, imageMapping{name, image})
	}
	return m, nil
}

// imageName is a normalized repository, and its tag or digest with the separator.
type imageName struct{ repository, version string }

var imageVersion = regexp.MustCompile(`[:@][^/]*$`)

// splitImage also accepts an image with placeholders.
func splitImage(image string) imageName {
	version := imageVersion.FindString(image)
	repository := strings.TrimSuffix(image, version)
	if named, err := reference.ParseNormalizedNamed(repository); err == nil {
		repository = reference.FamiliarName(named)
	}
	return imageName{repository, version}
}

func isUnusableImage(image string) bool {
	_, err := reference.ParseNormalizedNamed(image)
	return err != nil || manifest.HasPlaceholder(image) || image == "auto" // Istio's injector replaces "auto"
}

func (m imageMapping) matchesExactly(written string) bool {
	image := splitImage(written)
	if image.version == "" && !isUnusableImage(written) {
		image.version = ":latest"
	}
	return splitImage(m.name) == image
}

func (m imageMapping) matches(written string) bool {
	tagged, _, _ := strings.Cut(written, "@")
	return m.matchesExactly(written) || m.matchesExactly(tagged) || splitImage(m.name) == imageName{repository: splitImage(written).repository}
}

// resolve returns the image that runs in place of a written one.
func (m ImageMap) resolve(written string, isOlder bool) (string, error) {
	if m.seen != nil {
		m.seen.Store(written, true)
	}
	found, isMapped := lists.Find(m.mappings, func(to imageMapping) bool { return to.matchesExactly(written) })
	if !isMapped && !isOlder {
		found, isMapped = lists.Find(m.mappings, func(to imageMapping) bool { return to.matches(written) })
	}
	if isMapped {
		return found.image, nil
	}
	if isUnusableImage(written) {
		return "", fmt.Errorf("the image %q is a placeholder or is not valid; name the real one with --map-image '%s=IMAGE'", written, written)
	}
	return written, nil
}

// Replaces reports whether a mapping applies to an image of a pod template, and whether the older state keeps that image.
func (m ImageMap) Replaces(template map[string]any) (isMapped, isNew bool) {
	for _, c := range slices.Concat(tree.MapsAt(template, "spec", "initContainers"), tree.MapsAt(template, "spec", "containers")) {
		written := tree.StringAt(c, "image")
		now, err := m.resolve(written, false)
		older, _ := m.resolve(written, true) // planning reports an error
		if err == nil && now != written {
			isMapped, isNew = true, isNew || now != older
		}
	}
	return isMapped, isNew
}

// CheckUsed returns an error for a mapping that matched no image in any call of UseRealImages or Replaces.
func (m ImageMap) CheckUsed() error {
	for _, to := range m.mappings {
		var seen []string
		for image := range m.seen.Range {
			seen = append(seen, image.(string))
		}
		slices.Sort(seen)
		if !slices.ContainsFunc(seen, to.matches) {
			names := append(lists.Map(seen, func(image string) string { return splitImage(image).repository }), seen...)
			names = slices.DeleteFunc(names, func(name string) bool { return name == splitImage(to.name).repository })
			return fmt.Errorf("--map-image: no workload has the image %q%s (the images are: %s)", to.name, suggest.DidYouMean(to.name, names),
				suggest.List(seen, 5))
		}
	}
	return nil
}

// Images returns the images of the workload and of its dependencies, sorted. It returns none unless s RunsRealImages.
func (s *Set) Images() (out []string) {
	if !s.RunsRealImages() {
		return nil
	}
	for _, o := range append(slices.Clip(s.Application.Dependencies), s.TemplateSource()) {
		for _, container := range containerPaths(o) {
			out = append(out, textAt(o, container+".image"))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}
