package rolloutspec

import (
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
)

// LoadParsed is like Load for a Rollout among manifests that are parsed already.
func LoadParsed(v rolloutproblem.Validator, params ManifestHolder, f *manifest.Set, ro manifest.Object) error {
	source := params.Source()
	source.File = ro.Location()
	if err := applyRollout(v, params, f, ro, func(string) (string, bool) { return "", false }); err != nil {
		return err
	}
	source.UserRollout.loadedSet, source.UserRollout.loadedRollout, source.UserRollout.validator = f, ro, v
	return nil
}
