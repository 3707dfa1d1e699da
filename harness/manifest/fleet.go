// Package manifest reads the manifests of somebody's Rollouts and of what they refer
// to, as they are kept in a repository, Helm and Kustomize having rendered them, or as
// a server exports them. Nothing is dropped without a word: what cannot be read, is of a kind
// that is not loaded or lacks what it refers to is listed with its file and line.
package manifest

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest/repofs"
)

// Object is a manifest with its place.
type Object struct {
	*unstructured.Unstructured
	File string
	// Line is that on which its document begins, from 1.
	Line int
	// Rendering tells apart objects of one name that were rendered with other values, such as
	// those of two environments; "" for those that were read as they are.
	Rendering string
	// Flaw is why no server or no controller takes a Rollout for one, "" if they may.
	Flaw string
	// Doubt is why a Rollout cannot come to rest with what the fleet has, "" if it can.
	Doubt string
	// Exported: a server has written it, with what controllers have set.
	Exported bool
	// written is where it stands, nil if it was made.
	written *written
	// duplicates lists the keys that occur twice in its text; nil if there are none.
	duplicates *[]FieldWarning
}

// WithoutSource returns the object without its location and text, for a text that is in no file.
func (o Object) WithoutSource() Object {
	return Object{Unstructured: o.Unstructured, duplicates: o.duplicates}
}

// Place is such as "shop/cart.yaml:12".
func (o Object) Place() string { return fmt.Sprintf("%s:%d", o.File, o.Line) }

// String names the object: "Rollout shop/cart".
func (o Object) String() string {
	if o.GetNamespace() == "" {
		return o.GetKind() + " " + o.GetName()
	}
	return o.GetKind() + " " + o.GetNamespace() + "/" + o.GetName()
}

// Remark is something that a reader must know of a place.
type Remark struct {
	Place string `json:"place"`
	Text  string `json:"text"`
}

func (r Remark) String() string { return r.Place + ": " + r.Text }

// Fleet is what a directory holds.
type Fleet struct {
	Rollouts []Object
	// Twins are Rollouts of which another of the same name is loaded: those of other
	// environments, say.
	Twins []Object
	// Workloads are the Deployments and StatefulSets that no Rollout refers to.
	Workloads []Object
	// Companions are all autoscalers and PodDisruptionBudgets, also those that select no workload.
	Companions []Object
	// Others are what is loaded before the Rollouts, in that order.
	Others []Object
	// LeftOut are objects of known kinds that no Rollout needs on simulated pods.
	LeftOut []Remark
	// Unknown are objects of kinds that are not loaded, whatever they are.
	Unknown []Remark
	// Problems are what could not be read, and objects that are there twice.
	Problems []Remark
	// Unseen is what is deployed and cannot be read here, such as charts of other repositories.
	Unseen []Remark
	// Digest identifies the objects that are loaded, with their places; "" if they were collected.
	Digest string

	// named are the others by what they are called: several renderings may each have one.
	named map[string][]Object
	// scalers are by what they scale.
	scalers map[string][]Scaler
	// budgets are by their namespace and one label that they want, if they want any.
	budgets map[[3]string][]Object
	// namesakes are the files of workloads and Rollouts, by what those are called.
	namesakes map[string][]string
}

// Read reads all manifests below a directory, those of a file, or standard input: files
// and documents in order. Objects without a namespace get the given one. The error is
// for a path that cannot be read or has no Rollout; what is wrong with single files and
// documents is a Problem.
func Read(path, namespace string) (*Fleet, error) {
	found, err := find(path, namespace)
	if err != nil {
		return nil, err
	}
	return found.identified(namespace)
}

// find reads the manifests that a path leads to, and names files from there. Without a default
// namespace, objects that have none get the one of their file, as in check.
func find(path, namespace string) (*Found, error) {
	repo, err := repofs.New("")
	if err != nil {
		return nil, err
	}
	defer repo.Close()
	repo.TrustRepository(path)
	if info, err := repo.Stat(path); err == nil && info.IsDir() {
		repo.SetBase(path)
		path = "."
	} else if err == nil && path != Stdin {
		repo.SetBase(filepath.Dir(path))
		path = filepath.Base(path)
		repo.Trust(path)
	}
	r := &reader{repo: repo, seen: map[string]bool{}}
	if err := r.open(path); err != nil {
		return nil, err
	}
	found := r.found()
	if namespace == "" {
		found.ShareNamespaces()
	}
	return found, nil
}

// Of is a fleet of objects that were made and not read.
func Of(objects []*unstructured.Unstructured, namespace string) (*Fleet, error) {
	found := &Found{Objects: make([]Object, len(objects))}
	for i, o := range objects {
		found.Objects[i] = Object{Unstructured: o, File: "generated", Line: i + 1}
	}
	return found.identified(namespace)
}

// Found are manifests as they were read.
type Found struct {
	Objects          []Object
	Problems, Unseen []Remark
	// Charts are the directories of Helm charts, whose own files were not read: somebody
	// renders them.
	Charts []string
}

// Collect reads the manifests of several files and directories, or of standard input. Paths
// start at the base directory of repo, and files are named by the paths that lead
// to them. Of objects that do not say how a Rollout behaves, such as Services, only the names
// are read.
func Collect(repo *repofs.FS, paths ...string) (*Found, error) {
	r := &reader{seen: map[string]bool{}, repo: repo, rendered: true}
	for _, path := range paths {
		if err := r.open(path); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return r.found(), nil
}

// Parse reads the manifests in a text as Collect does those of a file.
func Parse(name string, text []byte) *Found {
	f := &file{name: name, text: text, namesOnly: true}
	f.parse()
	return &f.Found
}

// Fleet puts in order what was found. Objects without a namespace get the given one. The
// error is for a fleet with neither Rollouts nor Workloads.
func (found *Found) Fleet(namespace string) (*Fleet, error) {
	f := &Fleet{Problems: found.Problems, Unseen: found.Unseen}
	f.sort(found.Objects, namespace)
	if f.gather(found.Objects, namespace); len(f.Rollouts)+len(f.Workloads) == 0 {
		return nil, f.noRollout()
	}
	return f, nil
}

func (f *Fleet) noRollout() error {
	return fmt.Errorf("the fleet has no Rollout: expected manifests of kind Rollout, below a directory in files that end with %s%s", strings.Join(extensions, ", "), f.first())
}

// identified is a fleet of Rollouts with its digest.
func (found *Found) identified(namespace string) (*Fleet, error) {
	f, err := found.Fleet(namespace)
	if err != nil {
		return nil, err
	}
	if len(f.Rollouts) == 0 {
		return nil, f.noRollout()
	}
	f.Digest = digest(slices.Concat(f.Others, f.Rollouts))
	return f, nil
}

// first is what comes first of what is not loaded, for an error that has no other cause
// to tell. What has to be rendered comes before all others.
func (f *Fleet) first() string {
	all := slices.Concat(f.Problems, f.Unseen, f.Unknown)
	if len(all) == 0 {
		return ""
	}
	tell := all[max(0, slices.IndexFunc(all, func(r Remark) bool { return strings.Contains(r.Text, "render") }))]
	return fmt.Sprintf("; of %d that cannot be read or loaded the first is %s", len(all), tell)
}

func digest(objects []Object) string {
	lines := make([]string, len(objects))
	each(len(objects), func(i int) {
		raw, err := json.Marshal(objects[i].Object)
		if err != nil {
			panic(err) // was read from YAML, and so can be written
		}
		lines[i] = fmt.Sprintf("%s %s\n", objects[i].Place(), raw)
	})
	sum := sha256.New()
	for _, line := range lines {
		sum.Write([]byte(line))
	}
	return "sha256:" + hex.EncodeToString(sum.Sum(nil))
}
