package engine

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/infra/component/argorollouts/scriptedplugin"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

func pluginError(p argorollouts.Plugin, err error) error {
	return fmt.Errorf("plugin %s (%s): %w", p.Name, p.Path, err)
}

// pluginsOf returns the plugins of a cell. It fails if a program is not the one that was planned.
func pluginsOf(cell plan.Cell) (out []argorollouts.Plugin, err error) {
	if len(cell.PluginPaths) == 0 {
		return nil, nil
	}
	_, params, err := cell.LoadScenario()
	if err != nil {
		return nil, err
	}
	for _, planned := range rolloutspec.PluginsOf(params) {
		p := argorollouts.Plugin{Name: planned.Name}
		if p.Path, err = filepath.Abs(cell.PluginPaths[p.Name]); err != nil {
			return nil, err
		}
		sum, err := argorollouts.PluginChecksum(p.Path)
		if err != nil {
			return nil, pluginError(p, err)
		}
		if sum != planned.SHA256 {
			return nil, pluginError(p, fmt.Errorf("the program has changed since the run was planned: its SHA-256 was %.12s and is now %.12s",
				planned.SHA256, sum))
		}
		out = append(out, p)
	}
	return out, nil
}

// probePlugins checks that each plugin of a cell starts. The controller would only log the failure and
// leave the Rollout waiting.
func (e *Engine) probePlugins(ctx context.Context, cell plan.Cell) error {
	plugins, err := pluginsOf(cell)
	if err != nil {
		return err
	}
	for _, p := range plugins {
		if _, isProbed := e.probedPlugins.Load(p); isProbed {
			continue
		}
		limited, cancel := context.WithTimeoutCause(ctx, startTimeout, fmt.Errorf("it did not announce a socket within %s", startTimeout))
		err := argorollouts.ProbePlugin(limited, p.Path)
		cancel()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		} else if err != nil {
			return pluginError(p, fmt.Errorf("%w; expected a traffic router plugin of Argo Rollouts that is built for this machine", err))
		}
		e.probedPlugins.Store(p, true)
	}
	return nil
}

// scriptedPlugins returns Reckon's own plugins. Their launcher is removed with the cluster.
func scriptedPlugins(host cluster.ProcessHost) ([]argorollouts.Plugin, error) {
	dir, err := os.MkdirTemp(host.TempDir(), "launcher-")
	if err != nil {
		return nil, err
	}
	path, err := scriptedplugin.WriteLauncher(dir)
	return []argorollouts.Plugin{
		{Name: scriptedplugin.RouterName, Path: path},
		{Name: scriptedplugin.StepName, Path: path, IsStep: true},
	}, err
}

// configurePlugins gives the cell's plugins to the controller that config is for. The ConfigMap is in the
// controller's namespace, which on a shared cluster is the run's own.
func (s *processRuntime) configurePlugins(ctx context.Context, host cluster.ProcessHost, config *argorollouts.Config) error {
	r := s.run
	plugins, err := pluginsOf(r.cell)
	if needs := r.repeatable(); needs != nil && needs.HasScriptedPlugins {
		plugins, err = scriptedPlugins(host)
	}
	if err != nil || len(plugins) == 0 {
		return err
	}
	c, err := NewScriptClient(r.cluster.RESTConfig())
	if err != nil {
		return err
	}
	configMap := argorollouts.PluginConfig(cmp.Or(config.WatchNamespace, argorollouts.Namespace), plugins)
	if err := c.Create(ctx, configMap); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating ConfigMap %s: %w", configMap.Name, err)
	}
	// Behind the API proxy, the script's faults can make a plugin fail. If a scripted plugin fails, the
	// controller is at fault.
	if !r.proxies(scenario.ArgoRollouts) && r.repeatable() == nil {
		record := config.OnLogLine
		config.OnLogLine = func(line string) {
			record(line)
			if err := argorollouts.PluginFailure(line); err != nil {
				s.fail(&componentFault{"plugin", err})
			}
		}
	}
	config.PluginDir, err = os.MkdirTemp(host.TempDir(), "plugins-")
	return err
}
