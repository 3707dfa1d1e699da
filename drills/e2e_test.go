package drills_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/e2e-framework/klient/decoder"
	"sigs.k8s.io/e2e-framework/pkg/env"
	"sigs.k8s.io/e2e-framework/pkg/envconf"
	"sigs.k8s.io/e2e-framework/pkg/envfuncs"
	"sigs.k8s.io/e2e-framework/pkg/features"
	"sigs.k8s.io/e2e-framework/support"
	"sigs.k8s.io/e2e-framework/support/kind"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/reckontest"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

func TestEndToEndOnEmbedded(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	tier.BinariesDir(t)
	runEndToEnd(t, reckontest.NewProvider(), cluster.RandomName())
}

// Reckon creates the nodes, because its own node image works without a registry but needs Reckon's
// network setup. The kind provider of e2e-framework adopts an existing cluster of the same name.
func TestEndToEndOnKind(t *testing.T) {
	tier.ReckonPathForKind(t)
	g, ctx := gomega.NewWithT(t), await.Context(t)
	cache, err := toolchain.DefaultCacheDir()
	g.Expect(err).To(gomega.Succeed())
	builder := &toolchain.Builder{CacheDir: cache}
	tool, err := builder.Build(ctx, toolchain.Request{Component: "kind"})
	g.Expect(err).To(gomega.Succeed())
	binary, err := tool.BinaryPath("kind")
	g.Expect(err).To(gomega.Succeed())
	nodes, err := providers.NewKind(providers.Config{ClustersDir: filepath.Join(cache, "clusters"), Builder: builder}).Up(ctx, cluster.Options{})
	g.Expect(err).To(gomega.Succeed())
	t.Cleanup(func() { g.Expect(nodes.Down(ctx)).To(gomega.Succeed()) })
	t.Chdir(t.TempDir())                       // for the controller's log
	t.Setenv("KUBECONFIG", nodes.Kubeconfig()) // `kind delete` edits this file
	runEndToEnd(t, kind.NewProvider().WithPath(binary), nodes.Name())
}

// runEndToEnd installs both controllers, runs a drill in the same cluster, and removes everything again.
func runEndToEnd(t *testing.T, provider support.E2EClusterProvider, name string) {
	g, ctx, config := gomega.NewWithT(t), await.Context(t), envconf.New()
	do := func(steps ...env.Func) {
		t.Helper()
		for _, step := range steps {
			var err error
			ctx, err = step(ctx, config)
			g.Expect(err).To(gomega.Succeed())
		}
	}
	do(envfuncs.CreateCluster(provider, name))
	defer func() {
		do(envfuncs.DestroyCluster(name))
		g.Expect(config.KubeconfigFile()).NotTo(gomega.BeAnExistingFile())
	}()
	before := inventory(ctx, g, config)
	do(reckontest.InstallIstiod(provider, ""), reckontest.InstallArgoRollouts(provider, ""))
	g.Expect(reckontest.IstiodAddress(ctx, provider)).NotTo(gomega.BeEmpty())
	_, err := reckontest.InstallArgoRollouts(provider, "")(ctx, config)
	g.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("already has the CRD")))

	testenv, err := env.NewWithContext(ctx, config)
	g.Expect(err).To(gomega.Succeed())
	restart := reckontest.Drill{
		Name: "scenario:single-replica-restart", Params: map[string]any{"quiet": "1s", "rate": 0}, Cluster: provider, ResultsDir: t.TempDir(),
	}
	testenv.Test(t, features.New("Argo Rollouts").Assess("creates a ReplicaSet", createsAReplicaSet).Feature(),
		restart.Feature(reckontest.Pass(), reckontest.HoldGuard("gap"), reckontest.HoldClaim("old-goes-last")))

	do(reckontest.UninstallArgoRollouts(provider), reckontest.UninstallIstiod(provider))
	g.Expect(inventory(ctx, g, config)).To(gomega.Equal(before))
	if _, isKind := provider.(*kind.Cluster); !isKind {
		logs := t.TempDir()
		do(envfuncs.ExportClusterLogs(name, logs))
		g.Expect(os.ReadFile(filepath.Join(logs, "argo-rollouts.log"))).NotTo(gomega.BeEmpty())
	}
}

const rollout = `
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web, namespace: default}
spec:
  replicas: 0
  strategy: {canary: {}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: web}]}
`

func createsAReplicaSet(ctx context.Context, t *testing.T, config *envconf.Config) context.Context {
	g, client := gomega.NewWithT(t), config.Client().Resources("default")
	g.Expect(decoder.DecodeEach(ctx, strings.NewReader(rollout), decoder.CreateHandler(client))).To(gomega.Succeed())
	g.Eventually(ctx, func() ([]appsv1.ReplicaSet, error) {
		var list appsv1.ReplicaSetList
		err := client.List(ctx, &list)
		return list.Items, err
	}, "5m", "100ms").Should(gomega.HaveLen(1))
	return ctx
}

// inventory lists the cluster-wide objects and Istio's ConfigMaps, which an installation or a drill could
// leave behind.
func inventory(ctx context.Context, g gomega.Gomega, config *envconf.Config) []string {
	var names []string
	client := config.Client().Resources()
	for kind, version := range map[string]string{
		"Namespace": "v1", "CustomResourceDefinition": "apiextensions.k8s.io/v1",
		"MutatingWebhookConfiguration": "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration": "admissionregistration.k8s.io/v1",
	} {
		list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": version, "kind": kind + "List"}}
		g.Expect(client.List(ctx, list)).To(gomega.Succeed())
		for _, o := range list.Items {
			names = append(names, kind+" "+o.GetName())
		}
	}
	var configMaps corev1.ConfigMapList
	g.Expect(client.List(ctx, &configMaps)).To(gomega.Succeed())
	for _, o := range configMaps.Items {
		if strings.HasPrefix(o.Name, "istio") {
			names = append(names, "ConfigMap "+o.Namespace+"/"+o.Name)
		}
	}
	slices.Sort(names)
	return names
}
