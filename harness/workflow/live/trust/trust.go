// Package trust says which of somebody's clusters may be touched, where and how far, as a
// file has it that people have looked at. There is no way to such a cluster but through
// its checks.
package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
)

// DefaultFile is where trust stands unless somebody says otherwise.
const DefaultFile = "reckon-trust.yaml"

// APIVersion and Kind of the file.
const (
	apiVersion = "reckon/v1"
	kind       = "Trust"
)

// Tier is how far Reckon may go in a cluster.
type Tier string

// The tiers, each with what the one before may.
const (
	// Watch reads and writes nothing.
	Watch Tier = "watch"
	// Status also patches the status of a Rollout: abort, retry, promote.
	Status Tier = "status"
	// Template also patches its spec: roll back, steps, replicas.
	Template Tier = "template"
	// Jobs stands apart from those: it makes Jobs whose pods run campaigns, and touches no Rollout.
	Jobs Tier = "jobs"
)

// Tiers lists them in their order.
func Tiers() []string { return []string{string(Watch), string(Status), string(Template), string(Jobs)} }

// like says whether both are about Rollouts, or both about Jobs. A cluster has an entry for either.
func (t Tier) like(other Tier) bool { return (t == Jobs) == (other == Jobs) }

// Allows reports whether t includes everything that the needed tier permits.
func (t Tier) Allows(needed Tier) bool {
	return t.like(needed) && slices.Index(Tiers(), string(needed)) <= slices.Index(Tiers(), string(t))
}

// Cluster is an entry of the file.
type Cluster struct {
	// Context is what the cluster was called by whoever wrote the entry.
	Context string `json:"context"`
	Server  string `json:"server"`
	// CA is the fingerprint of the certificate authority, see Fingerprint.
	CA string `json:"ca"`
	// UID is that of the namespace kube-system, which changes only when the cluster is made anew.
	UID        string   `json:"uid"`
	Namespaces []string `json:"namespaces"`
	Tier       Tier     `json:"tier"`
	// Expires is the last day, in UTC.
	Expires string `json:"expires"`

	place string
}

// list is the file.
type list struct {
	APIVersion string    `json:"apiVersion"`
	Kind       string    `json:"kind"`
	Clusters   []Cluster `json:"clusters"`
}

// Refusal is why a cluster is not touched.
type Refusal struct{ Why string }

func (r *Refusal) Error() string { return r.Why }

// Refuse makes a Refusal.
func Refuse(format string, args ...any) error { return &Refusal{fmt.Sprintf(format, args...)} }

// read reads the entries of the file. None is there before the first was written.
func read(path string) ([]Cluster, error) {
	text, err := bounded.ReadPath(path, strictyaml.MaxSize)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading what is trusted: %w", err)
	}
	return parse(path, text)
}

func parse(path string, text []byte) ([]Cluster, error) {
	doc, err := strictyaml.Parse(path, text)
	if err != nil {
		return nil, err
	}
	var out list
	if err := doc.Decode(&out); err != nil {
		return nil, err
	}
	root := doc.Root()
	if out.APIVersion != apiVersion || out.Kind != kind {
		return nil, root.Errorf("this is a %q of %q, expected apiVersion: %s and kind: %s", out.Kind, out.APIVersion, apiVersion, kind)
	}
	for i := range out.Clusters {
		c, node := &out.Clusters[i], root.Find("clusters").Index(i)
		c.place = fmt.Sprintf("%s:%d", path, node.Line())
		if err := c.check(node); err != nil {
			return nil, err
		}
	}
	return out.Clusters, nil
}

// check refuses an entry that would trust more or less than it seems to.
func (c Cluster) check(node strictyaml.Node) error {
	for _, f := range []struct{ name, value string }{{"server", c.Server}, {"ca", c.CA}, {"uid", c.UID}, {"expires", c.Expires}} {
		if f.value == "" {
			return node.Errorf("%s is missing: reckon trust writes it", f.name)
		}
	}
	if len(c.Namespaces) == 0 {
		return node.Errorf("namespaces are missing: there is none that may be touched")
	}
	if !slices.Contains(Tiers(), string(c.Tier)) {
		return node.At("tier").Errorf("%q is unknown, expected %s%s", c.Tier, strings.Join(Tiers(), ", "), suggest.Hint(string(c.Tier), Tiers()))
	}
	if _, err := c.end(); err != nil {
		return node.At("expires").Errorf("%q is no day, expected one such as 2027-01-31", c.Expires)
	}
	return nil
}

// end is the first moment that is too late.
func (c Cluster) end() (time.Time, error) {
	day, err := time.Parse(time.DateOnly, c.Expires)
	return day.AddDate(0, 0, 1), err
}

func (c Cluster) expired(now time.Time) bool {
	end, err := c.end()
	return err != nil || !now.Before(end)
}
