package embedded

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"

	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/cluster"
)

var _ cluster.Storage = (*Cluster)(nil)

// storagePrefixes lists the built-in resources that are not stored under their own name
// (pkg/kubeapiserver/default_storage_factory_builder.go, v1.37.2).
var storagePrefixes = map[string]string{"services": "services/specs", "ingresses": "ingress"}

// storageKey returns the key of an object in etcd.
func storageKey(key cluster.ObjectKey) []byte {
	prefix, group := key.Resource.Resource, key.Resource.Group
	if isCustom := strings.Contains(group, ".") && group != "networking.k8s.io"; isCustom {
		prefix = path.Join(group, prefix)
	} else if special, ok := storagePrefixes[prefix]; ok {
		prefix = special
	}
	return []byte(path.Join("/registry", prefix, key.Namespace, key.Name))
}

// Store implements cluster.Storage. The API server reads JSON also for the kinds that it writes as protobuf.
func (c *Cluster) Store(ctx context.Context, key cluster.ObjectKey, object []byte) (uint64, error) {
	return c.callEtcd(ctx, "put", keyValue{storageKey(key), object})
}

// Erase implements cluster.Storage.
func (c *Cluster) Erase(ctx context.Context, key cluster.ObjectKey) error {
	_, err := c.callEtcd(ctx, "deleterange", keyValue{Key: storageKey(key)})
	return err
}

// A keyValue is a request to the JSON gateway of etcd.
type keyValue struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value,omitempty"`
}

// callEtcd calls a method of etcd's key-value service, and returns the revision of the store.
func (c *Cluster) callEtcd(ctx context.Context, method string, request keyValue) (uint64, error) {
	body, _ := json.Marshal(request) // bytes always encode
	url := c.plan.url(portEtcdHTTP) + "/v3/kv/" + method
	call, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	response, err := c.probe.etcd.Do(call)
	if err != nil {
		return 0, fmt.Errorf("writing %s to etcd: %w", request.Key, err)
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, body)
	}
	var result struct {
		Header struct {
			Revision uint64 `json:"revision,string"`
		} `json:"header"`
	}
	if err == nil {
		err = json.Unmarshal(body, &result)
	}
	if err != nil {
		return 0, fmt.Errorf("writing %s to etcd: %w", request.Key, err)
	}
	return result.Header.Revision, nil
}

// etcdClient returns a client that etcd accepts.
func (c *credentials) etcdClient() (*http.Client, error) {
	pair := c.pairs[certEtcdProbe]
	return rest.HTTPClientFor(&rest.Config{
		TLSClientConfig: rest.TLSClientConfig{CAData: c.etcdCA.pem, CertData: pair.cert, KeyData: pair.key}})
}
