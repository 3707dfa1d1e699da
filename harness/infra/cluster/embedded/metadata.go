package embedded

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/cluster"
)

// collectMetadata gathers the cluster's settings and each component's version and digest.
func (c *Cluster) collectMetadata(ctx context.Context) error {
	facts := cluster.Metadata{
		"provider":         providerName,
		"fidelity":         fidelity,
		"cluster":          c.cfg.Name,
		"nodes":            strconv.Itoa(c.cfg.Nodes),
		"serviceCIDR":      serviceCIDR,
		"podCIDR":          podCIDR,
		"componentQPS":     strconv.Itoa(componentQPS),
		"etcd/fsync":       "off",
		"readinessGate":    cluster.ReadinessGate,
		"leaderElection":   "off",
		"nodeLeaseSeconds": "40",
		hpaSyncPeriodFlag:  hpaSyncPeriod,
	}
	versions, err := c.versions(ctx)
	if err != nil {
		return err
	}
	digests, err := c.digests()
	if err != nil {
		return err
	}
	for component, version := range versions {
		facts["version/"+component] = version
	}
	for component, digest := range digests {
		facts["digest/"+component] = digest
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.facts, c.state.Versions, c.state.Digests = facts, versions, digests
	return nil
}

// versions returns the version of each component. It queries the API server and etcd, and runs the
// controller manager and the scheduler only if the configuration omits their versions.
func (c *Cluster) versions(ctx context.Context) (map[string]string, error) {
	out := map[string]string{}
	maps.Copy(out, c.cfg.Versions)
	server, err := c.probe.client.Discovery().ServerVersion()
	if err != nil {
		return nil, err
	}
	out[apiServerName] = server.GitVersion
	for _, component := range []string{controllerManagerName, schedulerName} {
		if _, given := out[component]; given {
			continue
		}
		if out[component], err = programVersion(ctx, c.plan.bins[component]); err != nil {
			return nil, err
		}
	}
	out[etcdName], err = c.etcdVersion(ctx)
	return out, err
}

// programVersion runs a binary with --version. Its version may differ from the API server's.
func programVersion(ctx context.Context, path string) (string, error) {
	out, err := exec.CommandContext(ctx, path, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("%s --version: %w", path, err)
	}
	return strings.TrimPrefix(strings.TrimSpace(string(out)), "Kubernetes "), nil
}

// etcdVersion queries etcd's /version endpoint with a dedicated client certificate.
func (c *Cluster) etcdVersion(ctx context.Context) (string, error) {
	pair := c.creds.pairs[certEtcdProbe]
	client, err := rest.HTTPClientFor(&rest.Config{TLSClientConfig: rest.TLSClientConfig{
		CAData: c.creds.etcdCA.pem, CertData: pair.cert, KeyData: pair.key,
	}})
	if err != nil {
		return "", err
	}
	defer client.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.plan.url(portEtcdHTTP)+"/version", nil)
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", fmt.Errorf("reading the etcd version: %w", err)
	}
	defer response.Body.Close()
	var result struct {
		Server string `json:"etcdserver"`
	}
	if err := json.NewDecoder(response.Body).Decode(&result); err != nil {
		return "", fmt.Errorf("reading the etcd version: %w", err)
	}
	return "v" + result.Server, nil
}

// digests returns the digest of each binary, computing those that the configuration omits.
func (c *Cluster) digests() (map[string]string, error) {
	out := map[string]string{}
	maps.Copy(out, c.cfg.Digests)
	var mu sync.Mutex
	var group errgroup.Group
	for component, path := range c.plan.bins {
		if c.cfg.Digests[component] != "" {
			continue
		}
		group.Go(func() error {
			sum, err := digest(path)
			mu.Lock()
			defer mu.Unlock()
			out[component] = sum
			return err
		})
	}
	return out, group.Wait()
}

func digest(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	h := sha256.New()
	if _, err := io.Copy(h, file); err != nil {
		return "", err
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil)), nil
}
