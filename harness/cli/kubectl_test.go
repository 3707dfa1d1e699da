//go:build linux

package cli_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/spf13/pflag"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/workflow/engine"
)

// TestMain makes the test binary act as kubectl when it is called by that name, so that the
// commands of the documentation run on machines without kubectl.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "kubectl" {
		os.Exit(m.Run())
	}
	if err := kubectl(context.Background(), os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "kubectl:", err)
		os.Exit(1)
	}
}

// kubectl implements the kubectl commands that docs/your-cluster.md uses.
func kubectl(ctx context.Context, args []string) error {
	flags := pflag.NewFlagSet("kubectl", pflag.ContinueOnError)
	contextName, namespace, file := flags.String("context", "", ""), flags.StringP("namespace", "n", "", ""),
		flags.StringP("filename", "f", "", "")
	token, cluster, user := flags.String("token", "", ""), flags.String("cluster", "", ""), flags.String("user", "", "")
	duration := flags.Duration("duration", 0, "")
	if err := flags.Parse(args); err != nil {
		return err
	}
	path := os.Getenv("KUBECONFIG")
	config, err := clientcmd.LoadFromFile(path)
	if err != nil {
		return err
	}
	verb := strings.TrimSpace(flags.Arg(0) + " " + flags.Arg(1))
	switch verb {
	case "config set-credentials":
		config.AuthInfos[flags.Arg(2)] = &api.AuthInfo{Token: *token}
		return clientcmd.WriteToFile(*config, path)
	case "config set-context":
		config.Contexts[flags.Arg(2)] = &api.Context{Cluster: *cluster, AuthInfo: *user}
		return clientcmd.WriteToFile(*config, path)
	}
	restConfig, err := clientcmd.NewNonInteractiveClientConfig(*config, *contextName, &clientcmd.ConfigOverrides{}, nil).ClientConfig()
	if err != nil {
		return err
	}
	c, err := engine.NewScriptClient(restConfig)
	if err != nil {
		return err
	}
	object := metav1.ObjectMeta{Namespace: *namespace, Name: flags.Arg(2)}
	switch {
	case verb == "apply" && *file == "-":
		return applyManifests(ctx, c, os.Stdin, "")
	case verb == "create token":
		request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(duration.Seconds()))}}
		err := c.SubResource("token").Create(ctx, &corev1.ServiceAccount{ObjectMeta: object}, request)
		fmt.Print(request.Status.Token)
		return err
	case verb == "annotate rollout":
		annotations := map[string]*string{strings.TrimSuffix(flags.Arg(3), "-"): nil}
		if key, value, set := strings.Cut(flags.Arg(3), "="); set {
			annotations = map[string]*string{key: &value}
		}
		raw, err := json.Marshal(annotations)
		if err != nil {
			return err
		}
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":%s}}`, raw))
		return c.Patch(ctx, &v1alpha1.Rollout{ObjectMeta: object}, patch, client.FieldOwner("kubectl-annotate"))
	}
	return fmt.Errorf("%q is not implemented", args)
}

// applyManifests applies YAML documents on the server. Objects without a namespace get the given one.
func applyManifests(ctx context.Context, c client.Client, manifests io.Reader, namespace string) error {
	for d := yaml.NewYAMLOrJSONDecoder(manifests, 4096); ; {
		o := &unstructured.Unstructured{}
		if err := d.Decode(&o.Object); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if o.GetNamespace() == "" {
			o.SetNamespace(namespace)
		}
		if err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(o), client.FieldOwner("kubectl")); err != nil {
			return err
		}
	}
}
