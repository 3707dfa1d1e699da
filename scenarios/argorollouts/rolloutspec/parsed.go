package rolloutspec

import "reckon.dev/reckon/harness/manifest"

// LoadParsed is like Load for a Rollout among manifests that are parsed already.
func LoadParsed(params ManifestHolder, f *manifest.Set, ro manifest.Object) error {
	source := params.Source()
	source.File = ro.Location()
	if err := applyRollout(params, f, ro, func(string) (string, bool) { return "", false }); err != nil {
		return err
	}
	source.UserRollout.loadedSet, source.UserRollout.loadedRollout = f, ro
	return nil
}
