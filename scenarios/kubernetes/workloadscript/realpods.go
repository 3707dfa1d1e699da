package workloadscript

import (
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// needs returns the capabilities that a script requires. Only a Deployment runs with real pods, and
// only with moves that keep the test application in place.
func needs(s scenarioParams) cluster.Capabilities {
	script := s.scriptParams().Script
	_, isDeployment := s.(*deploymentParams)
	if !isDeployment || slices.ContainsFunc(script, func(m moves.Move) bool {
		return m.Keyword == moves.Apply || m.Patch != nil || m.CreatesWorkload()
	}) {
		return script.Needs(cluster.CapabilityScriptedReadiness)
	}
	return script.Needs(cluster.CapabilityStartupTime)
}

// obstacleOn returns why no move is predicted on a cluster with these capabilities, or nil.
func obstacleOn(on cluster.Capabilities, s scenarioParams) error {
	if on.Has(cluster.CapabilityKubelet) {
		return uncovered("the model decides when each pod becomes ready, which real pods do themselves")
	}
	return ignoredField(s)
}

// appConfig configures the test application of real pods.
func (p *deploymentParams) appConfig() driver.TestAppConfig {
	return p.AppConfig(p.DeploymentParams, p.PodStartupTime.AsTimeDuration())
}
