// Package scriptedplugin is a traffic router plugin and a step plugin for Argo Rollouts. They route and
// do nothing. They report each call to the URL in their configuration, and answer as that configuration
// says. The controller starts them as further processes of the running program.
package scriptedplugin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	steprpc "github.com/argoproj/argo-rollouts/rollout/steps/plugin/rpc"
	routerrpc "github.com/argoproj/argo-rollouts/rollout/trafficrouting/plugin/rpc"
	"github.com/argoproj/argo-rollouts/utils/plugin/types"
	"github.com/hashicorp/go-plugin"
)

// RouterName and StepName are the names by which a Rollout refers to the plugins.
const (
	RouterName = "reckon/router"
	StepName   = "reckon/step"
)

// EndpointHost stands for the run's endpoint in a URL. The controller's EndpointVariable holds the real address,
// so that a Rollout's steps, and their hash, are the same in every run.
const (
	EndpointHost     = "scripted.invalid"
	EndpointVariable = "RECKON_SCRIPTED_ENDPOINT"
)

const (
	// modeArgument makes the program serve a plugin instead of starting.
	modeArgument = "--serve-scripted-plugin"
	// cookieVariable is set by the controller to the kind of plugin that it expects.
	cookieVariable = "ARGO_ROLLOUTS_RPC_PLUGIN"
)

func init() {
	if len(os.Args) < 2 || os.Args[1] != modeArgument {
		return
	}
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig: plugin.HandshakeConfig{ProtocolVersion: 1, MagicCookieKey: cookieVariable,
			MagicCookieValue: os.Getenv(cookieVariable)},
		Plugins: plugin.PluginSet{
			"RpcTrafficRouterPlugin": &routerrpc.RpcTrafficRouterPlugin{Impl: router{}},
			"RpcStepPlugin":          &steprpc.RpcStepPlugin{Impl: step{}},
		},
	})
	os.Exit(0)
}

// WriteLauncher writes a file into dir whose interpreter is the running program, and returns its path. The
// controller copies the file that it is given, and the program itself is large.
func WriteLauncher(dir string) (string, error) {
	path := filepath.Join(dir, "scripted-plugin")
	return path, os.WriteFile(path, fmt.Appendf(nil, "#!/proc/%d/exe %s\n", os.Getpid(), modeArgument), 0o700)
}

// config is the configuration of either plugin in a Rollout.
type config struct {
	URL string `json:"url"`
	// Answers holds the phases that a step reports, one for each call. The last one repeats.
	Answers []types.StepPhase `json:"answers"`
	// Verified is the router's answer to VerifyWeight. If it is nil, the router cannot verify.
	Verified *bool `json:"verified"`
}

func parseConfig(raw json.RawMessage) (c config) {
	_ = json.Unmarshal(raw, &c) // report rejects a missing URL
	return c
}

// call is what a plugin reports of its arguments.
type call struct {
	Weight       *int32                       `json:"weight,omitempty"`
	Hashes       []string                     `json:"hashes,omitempty"`
	Destinations []v1alpha1.WeightDestination `json:"destinations,omitempty"`
	HeaderRoute  *v1alpha1.SetHeaderRoute     `json:"headerRoute,omitempty"`
	MirrorRoute  *v1alpha1.SetMirrorRoute     `json:"mirrorRoute,omitempty"`
	Status       json.RawMessage              `json:"status,omitempty"`
}

func (c config) report(method string, arguments call) types.RpcError {
	target, err := url.Parse(c.URL)
	if err != nil || target.Host != EndpointHost {
		return types.RpcError{ErrorString: "the plugin's url is not the run's endpoint"}
	}
	target.Host = os.Getenv(EndpointVariable)
	body, _ := json.Marshal(arguments) // it holds only API types
	response, err := http.Post(target.JoinPath(method).String(), "application/json", bytes.NewReader(body))
	if err != nil {
		return types.RpcError{ErrorString: err.Error()}
	}
	response.Body.Close()
	return types.RpcError{}
}

type router struct{}

func routerConfig(ro *v1alpha1.Rollout) config {
	return parseConfig(ro.Spec.Strategy.Canary.TrafficRouting.Plugins[RouterName])
}

func (router) InitPlugin() types.RpcError { return types.RpcError{} }

func (router) Type() string { return RouterName }

func (router) UpdateHash(ro *v1alpha1.Rollout, canary, stable string,
	more []v1alpha1.WeightDestination) types.RpcError {
	return routerConfig(ro).report("UpdateHash", call{Hashes: []string{canary, stable}, Destinations: more})
}

func (router) SetWeight(ro *v1alpha1.Rollout, weight int32, more []v1alpha1.WeightDestination) types.RpcError {
	return routerConfig(ro).report("SetWeight", call{Weight: &weight, Destinations: more})
}

// SetHeaderRoute reports under the same name as SetMirrorRoute and RemoveManagedRoutes, because the
// latest of these calls decides which routes exist.
func (router) SetHeaderRoute(ro *v1alpha1.Rollout, route *v1alpha1.SetHeaderRoute) types.RpcError {
	return routerConfig(ro).report("routes", call{HeaderRoute: route})
}

func (router) SetMirrorRoute(ro *v1alpha1.Rollout, route *v1alpha1.SetMirrorRoute) types.RpcError {
	return routerConfig(ro).report("routes", call{MirrorRoute: route})
}

func (router) RemoveManagedRoutes(ro *v1alpha1.Rollout) types.RpcError {
	return routerConfig(ro).report("routes", call{})
}

func (router) VerifyWeight(ro *v1alpha1.Rollout, weight int32,
	more []v1alpha1.WeightDestination) (types.RpcVerified, types.RpcError) {
	c := routerConfig(ro)
	err := c.report("VerifyWeight", call{Weight: &weight, Destinations: more})
	switch {
	case c.Verified == nil:
		return types.NotImplemented, err
	case *c.Verified:
		return types.Verified, err
	}
	return types.NotVerified, err
}

type step struct{}

func (step) InitPlugin() types.RpcError { return types.RpcError{} }

func (step) Type() string { return StepName }

// Run counts its calls in the status that the controller keeps for it.
func (step) Run(_ *v1alpha1.Rollout, context *types.RpcStepContext) (types.RpcStepResult, types.RpcError) {
	c := parseConfig(context.Config)
	err := c.report("Run", call{Status: context.Status})
	var calls int
	_ = json.Unmarshal(context.Status, &struct{ Calls *int }{&calls}) // the first call has no status
	result := types.RpcStepResult{Phase: types.PhaseSuccessful, Message: "scripted", RequeueAfter: time.Hour,
		Status: fmt.Appendf(nil, `{"calls":%d}`, calls+1)}
	if len(c.Answers) > 0 {
		result.Phase = c.Answers[min(calls, len(c.Answers)-1)]
	}
	if result.Phase == types.PhaseError {
		err = types.RpcError{ErrorString: "scripted error"}
	}
	return result, err
}

func (step) Terminate(_ *v1alpha1.Rollout, context *types.RpcStepContext) (types.RpcStepResult, types.RpcError) {
	return endStep("Terminate", context)
}

func (step) Abort(_ *v1alpha1.Rollout, context *types.RpcStepContext) (types.RpcStepResult, types.RpcError) {
	return endStep("Abort", context)
}

func endStep(method string, context *types.RpcStepContext) (types.RpcStepResult, types.RpcError) {
	err := parseConfig(context.Config).report(method, call{Status: context.Status})
	return types.RpcStepResult{Phase: types.PhaseSuccessful, Message: "scripted"}, err
}
