package rolloutscript

import "reckon.dev/reckon/scenarios/shared/userobjects"

// AppliedObjects implements userobjects.Applier.
func (p *Params) AppliedObjects() map[string]*userobjects.Set { return p.Manifests }
