package istio

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/util/text"
)

// InstallCRDs applies Istio's CRDs and creates its namespace, which is all that an istiod process
// needs. istiod would start without the CRDs, but then discover them in the middle of the run.
func InstallCRDs(ctx context.Context, config *rest.Config, assets string) error {
	client, err := incluster.New(config)
	if err != nil {
		return err
	}
	crds, err := incluster.ReadManifests(filepath.Join(assets, "manifests", "charts", "base", "files", "crd-all.gen.yaml"))
	if err != nil {
		return fmt.Errorf("the Istio CRDs are missing; rebuild the component: %w", err)
	}
	return client.InstallCRDs(ctx, Namespace, crds)
}

// mesh is the mesh configuration for istiod processes. It turns off the ingress controller to avoid
// its leader election. OFF is quoted because YAML 1.1 would read it as false.
const mesh = `ingressControllerMode: "OFF"
trustDomain: cluster.local
`

// meshFile is the mesh configuration's file name in the log directory.
const meshFile = "istiod-mesh.yaml"

// ports holds a replica's loopback ports.
type ports struct{ http, xds, metrics int }

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// command returns the process spec for a replica. It disables features that drills do not use: the
// CA, injector, webhooks and gateways, and TLS, which needs the CA (pilot/pkg/bootstrap/server.go,
// 1.31). A unique POD_NAME makes each replica a separate leader election candidate.
func (p *ProcessSet) command(name string, at ports) process.Spec {
	args := []string{
		"discovery", "--kubeconfig=" + p.cfg.Kubeconfig, "--meshConfig=" + filepath.Join(p.cfg.LogDir, meshFile),
		"--namespace=" + Namespace,
		"--httpAddr=" + loopback(at.http), "--grpcAddr=" + loopback(at.xds), "--monitoringAddr=" + loopback(at.metrics),
		"--secureGRPCAddr=", "--httpsAddr=", "--ctrlz_port=0",
	}
	if p.spec.MaxConnectionAge > 0 {
		args = append(args, "--keepaliveMaxServerConnectionAge="+p.spec.MaxConnectionAge.String())
	}
	env := []string{
		"POD_NAME=" + name, "POD_NAMESPACE=" + Namespace, "REVISION=default", "CLUSTER_ID=Kubernetes",
		"ENABLE_CA_SERVER=false", "PILOT_CERT_PROVIDER=none",
		"INJECT_ENABLED=false", "INJECTION_WEBHOOK_CONFIG_NAME=", "VALIDATION_WEBHOOK_CONFIG_NAME=",
		"PILOT_ENABLE_GATEWAY_API=false", "PILOT_ENABLE_ANALYSIS=false", "PILOT_ENABLE_IP_AUTOALLOCATE=false",
		"PILOT_ENABLE_NODE_UNTAINT_CONTROLLERS=false",
		"PILOT_ENABLE_WORKLOAD_ENTRY_AUTOREGISTRATION=false", "PILOT_ENABLE_WORKLOAD_ENTRY_HEALTHCHECKS=false",
	}
	if !p.spec.DefaultGOMAXPROCS {
		env = append(env, "GOMAXPROCS="+strconv.Itoa(cpus(p.spec)))
	}
	if p.spec.MaxStreamsPerSecond != 0 {
		env = append(env, requestLimit+"="+text.Decimal(p.spec.MaxStreamsPerSecond))
	}
	// Set GOMEMLIMIT to 90 % of the memory limit, as istiod does in a pod through automemlimit
	// (pilot/cmd/pilot-discovery/main.go:21, 1.31; automemlimit v0.7.5, memlimit.go:20).
	if p.spec.MemoryLimitBytes != 0 {
		env = append(env, "GOMEMLIMIT="+strconv.FormatInt(p.spec.MemoryLimitBytes/10*9, 10))
	}
	return process.Spec{
		Name: name, Path: p.binary, Args: append(args, p.spec.Args...), Env: env, Dir: p.cfg.LogDir,
		LogPath: filepath.Join(p.cfg.LogDir, name+".log"),
	}
}

// cpus returns GOMAXPROCS for spec. Charts up to Istio 1.31 set it to the CPU limit, rounded up.
func cpus(spec component.IstiodSpec) int {
	if spec.CPULimitMillicores > 0 {
		return cpumodel.Limit(spec.CPULimitMillicores).ChartGOMAXPROCS()
	}
	return max(spec.CPUs, 1)
}

// requestLimit is the variable that limits the rate of new xDS streams.
const requestLimit = "PILOT_MAX_REQUESTS_PER_SECOND"

func (p *ProcessSet) writeMesh() error {
	if err := os.WriteFile(filepath.Join(p.cfg.LogDir, meshFile), []byte(mesh), 0o600); err != nil {
		return fmt.Errorf("istiod mesh configuration: %w", err)
	}
	return nil
}

// checkSpec rejects values that istiod would misinterpret.
func checkSpec(spec component.IstiodSpec) error {
	switch {
	case spec.Replicas < 1:
		return fmt.Errorf("invalid istiod replica count %d, expected 1 or more", spec.Replicas)
	case spec.MaxConnectionAge < 0:
		return fmt.Errorf("invalid connection age %s, expected a positive duration, or 0 for istiod's default", spec.MaxConnectionAge)
	case spec.MaxStreamsPerSecond < 0:
		return errors.New("the request limit must not be negative: istiod would use its default instead")
	case spec.CPULimitMillicores < 0:
		return fmt.Errorf("invalid CPU limit of %d millicores, expected a positive value, or 0 for no limit", spec.CPULimitMillicores)
	case spec.MemoryLimitBytes < 0:
		return fmt.Errorf("invalid memory limit of %d bytes, expected a positive value, or 0 for no limit", spec.MemoryLimitBytes)
	}
	return nil
}
