package helm

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strconv"
	"time"

	release "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"
)

// Helm keeps each revision in a Secret: as JSON, compressed, in base64
// (pkg/storage/driver/secrets.go and util.go, v4.3.0).
const (
	secretType = "helm.sh/release.v1"
	secretKey  = "release"
)

func (h *Releases) secrets() typedv1.SecretInterface {
	return h.client.Kube.CoreV1().Secrets(h.namespace)
}

// history returns a release's revisions, oldest first.
func (h *Releases) history(ctx context.Context, name string) ([]*release.Release, error) {
	of := labels.Set{"owner": "helm", "name": name}
	list, err := h.secrets().List(ctx, metav1.ListOptions{LabelSelector: of.String()})
	if err != nil {
		return nil, fmt.Errorf("reading Helm releases: %w", err)
	}
	var out []*release.Release
	for _, s := range list.Items {
		r, err := decode(s.Data[secretKey])
		if err != nil {
			return nil, fmt.Errorf("reading Helm releases: secret %s: %w", s.Name, err)
		}
		r.Labels = s.Labels
		out = append(out, r)
	}
	releaseutil.SortByRevision(out)
	return out, nil
}

func (h *Releases) create(ctx context.Context, r *release.Release) error {
	s, err := secret(r, "createdAt")
	if err == nil {
		_, err = h.secrets().Create(ctx, s, metav1.CreateOptions{})
	}
	return err
}

func (h *Releases) update(ctx context.Context, r *release.Release) error {
	s, err := secret(r, "modifiedAt")
	if err == nil {
		_, err = h.secrets().Update(ctx, s, metav1.UpdateOptions{})
	}
	return err
}

// deleteHistory deletes the Secrets that store the revisions.
func (h *Releases) deleteHistory(ctx context.Context, all []*release.Release) error {
	for _, r := range all {
		if err := h.secrets().Delete(ctx, secretName(r), metav1.DeleteOptions{}); err != nil {
			return err
		}
	}
	return nil
}

func secretName(r *release.Release) string {
	return fmt.Sprintf("sh.helm.release.v1.%s.v%d", r.Name, r.Version)
}

// secret returns the Secret that stores the release revision r, keeping user-defined labels.
// written is the label that receives the current time: "createdAt" or "modifiedAt".
func secret(r *release.Release, written string) (*corev1.Secret, error) {
	data, err := encode(r)
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	maps.Copy(all, r.Labels)
	maps.Copy(all, map[string]string{
		"name": r.Name, "owner": "helm", "status": r.Info.Status.String(), "version": strconv.Itoa(r.Version),
		written: strconv.FormatInt(time.Now().Unix(), 10),
	})
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: secretName(r), Labels: all}, Type: secretType, Data: map[string][]byte{secretKey: data},
	}, nil
}

func encode(r *release.Release) ([]byte, error) {
	var out bytes.Buffer
	text := base64.NewEncoder(base64.StdEncoding, &out)
	packed := gzip.NewWriter(text)
	if err := json.NewEncoder(packed).Encode(r); err != nil {
		return nil, err
	}
	if err := packed.Close(); err != nil {
		return nil, err
	}
	if err := text.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

func decode(data []byte) (*release.Release, error) {
	text, err := unpack(data)
	if err != nil {
		return nil, err
	}
	r := &release.Release{}
	return r, json.NewDecoder(text).Decode(r)
}

func unpack(data []byte) (io.Reader, error) {
	return gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(data)))
}
