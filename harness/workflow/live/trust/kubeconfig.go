package trust

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/yaml"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // the auth providers of kubectl, such as oidc
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"reckon.dev/reckon/harness/util/suggest"
)

// FilePaths locates the kubeconfig and the trust file.
type FilePaths struct {
	// Kubeconfig is the path of the kubeconfig. It defaults to $KUBECONFIG, then ~/.kube/config.
	Kubeconfig string
	// TrustFilePath is the path of the trust file. It defaults to DefaultFile.
	TrustFilePath string
	Getenv        func(string) string
}

// files returns the kubeconfig files to merge, in kubectl's order.
func (p FilePaths) files() []string {
	switch env := p.Getenv(clientcmd.RecommendedConfigPathEnvVar); {
	case p.Kubeconfig != "":
		return []string{p.Kubeconfig}
	case env != "":
		return slices.DeleteFunc(filepath.SplitList(env), func(file string) bool { return file == "" })
	}
	return []string{filepath.Join(p.Getenv("HOME"), clientcmd.RecommendedHomeDir, clientcmd.RecommendedFileName)}
}

// kubeContext is a kubeconfig context whose credentials have not been used yet.
type kubeContext struct {
	context, server, ca string
	config              clientcmd.ClientConfig
	// plugins restricts which credential plugins may run.
	plugins api.PluginPolicy
}

// find loads the named context. It never falls back to the current context, which any other program
// can change.
func (p FilePaths) find(context string) (*kubeContext, error) {
	files := p.files()
	if p.Kubeconfig != "" {
		if _, err := os.Stat(p.Kubeconfig); err != nil {
			return nil, fmt.Errorf("--kubeconfig: %w", err)
		}
	}
	rules := &clientcmd.ClientConfigLoadingRules{Precedence: files}
	loaded, err := rules.Load()
	if err != nil {
		return nil, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	names := slices.Sorted(maps.Keys(loaded.Contexts))
	if context == "" {
		current := ""
		if loaded.CurrentContext != "" {
			current = fmt.Sprintf(" (the current one is %s)", loaded.CurrentContext)
		}
		return nil, Refuse("--context is missing: Reckon never uses the current context implicitly%s", current)
	}
	of, ok := loaded.Contexts[context]
	if !ok {
		return nil, Refuse("%s has no context %q%s; available contexts: %s", strings.Join(files, " and "), context,
			suggest.DidYouMean(context, names), firstNames(names))
	}
	cluster, ok := loaded.Clusters[of.Cluster]
	if !ok {
		return nil, Refuse("the context %s refers to the cluster %q, which is not defined in %s",
			context, of.Cluster, strings.Join(files, " and "))
	}
	out := &kubeContext{context: context, server: cluster.Server}
	switch {
	case cluster.InsecureSkipTLSVerify:
		return nil, Refuse("the context %s sets insecure-skip-tls-verify, so the cluster's identity cannot be verified; "+
			"configure its certificate authority instead",
			context)
	case !strings.HasPrefix(strings.ToLower(cluster.Server), "https://"):
		return nil, Refuse("the context %s has the server %q, expected an address that begins with https://", context, cluster.Server)
	}
	if out.ca, err = fingerprintOf(cluster); err != nil {
		return nil, fmt.Errorf("the certificate authority of the context %s: %w", context, err)
	}
	if out.plugins, err = p.pluginPolicy(); err != nil {
		return nil, err
	}
	// Passing the loading rules makes client-go save refreshed OIDC tokens to the kubeconfig, as
	// kubectl does. Otherwise an issuer that rotates refresh tokens would invalidate the user's login.
	out.config = clientcmd.NewNonInteractiveClientConfig(*loaded, context, &clientcmd.ConfigOverrides{}, rules)
	return out, nil
}

// rest returns the context's client configuration. Call it only once the server is trusted.
func (f *kubeContext) rest() (*rest.Config, error) {
	config, err := f.config.ClientConfig()
	if err != nil {
		return nil, fmt.Errorf("the context %s: %w", f.context, err)
	}
	config.QPS, config.UserAgent = -1, FieldManager
	if config.ExecProvider != nil {
		config.ExecProvider.PluginPolicy = f.plugins
	}
	return config, nil
}

// FieldManager is Reckon's user agent and therefore its name in managedFields (apiserver
// pkg/endpoints/handlers/create.go, managerOrUserAgent, v0.37.2).
const FieldManager = "reckon"

// firstNames joins up to ten names for an error message.
func firstNames(names []string) string { return cmp.Or(suggest.List(names, 10), "none") }

// systemRoots is stored in place of a CA fingerprint if the kubeconfig has no certificate authority,
// so that the system's root certificates apply.
const systemRoots = "system-roots"

func fingerprintOf(cluster *api.Cluster) (string, error) {
	data := cluster.CertificateAuthorityData
	if len(data) == 0 && cluster.CertificateAuthority != "" {
		var err error
		if data, err = os.ReadFile(cluster.CertificateAuthority); err != nil {
			return "", err
		}
	}
	if len(data) == 0 {
		return systemRoots, nil
	}
	return CertificateFingerprint(data)
}

// CertificateFingerprint returns the SHA-256 of all certificates in PEM text. It ignores other content.
func CertificateFingerprint(text []byte) (string, error) {
	sum, n := sha256.New(), 0
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			sum.Write(block.Bytes)
			n++
		}
	}
	if n == 0 {
		return "", errors.New("no PEM certificate found")
	}
	return "sha256:" + hex.EncodeToString(sum.Sum(nil)), nil
}

// pluginPolicy reads the credential plugin policy from kubectl's kuberc file
// (https://kubernetes.io/docs/reference/kubectl/kuberc/). The first document with a policy wins.
func (p FilePaths) pluginPolicy() (api.PluginPolicy, error) {
	path := p.Getenv("KUBERC")
	if path == "off" {
		return api.PluginPolicy{}, nil
	}
	given := path != ""
	if !given {
		path = filepath.Join(p.Getenv("HOME"), clientcmd.RecommendedHomeDir, "kuberc")
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) && !given {
		return api.PluginPolicy{}, nil
	}
	if err != nil {
		return api.PluginPolicy{}, fmt.Errorf("reading kubectl's preferences: %w", err)
	}
	defer f.Close()
	for d := yaml.NewYAMLOrJSONDecoder(f, 4096); ; {
		var preference struct {
			Policy    api.PolicyType `json:"credentialPluginPolicy"`
			Allowlist []struct {
				Name    string `json:"name"`
				Command string `json:"command"`
			} `json:"credentialPluginAllowlist"`
		}
		if err := d.Decode(&preference); errors.Is(err, io.EOF) {
			return api.PluginPolicy{}, nil
		} else if err != nil { // Refuse access, because the unreadable file might forbid the plugin.
			return api.PluginPolicy{}, Refuse("cannot read %s, which may restrict credential plugins: %v", path, err)
		}
		if preference.Policy == "" {
			continue
		}
		out := api.PluginPolicy{PolicyType: preference.Policy}
		for _, entry := range preference.Allowlist {
			// An entry sets either command or name.
			out.Allowlist = append(out.Allowlist, api.AllowlistEntry{Command: entry.Command + entry.Name})
		}
		return out, nil
	}
}
