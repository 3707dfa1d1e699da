package usermesh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/suggest"
)

// Options configures Load.
type Options struct {
	Render render.Options
	// SettingsFile holds istiod's Helm values, an IstioOperator, the istio ConfigMap, a MeshConfig, or the
	// Application or HelmRelease that installs istiod. It replaces the settings among the manifests.
	SettingsFile string
	// FullProxies makes two versions of a repository comparable. See [FullProxies].
	FullProxies []string
	// RequireCRDs lists the kinds whose objects are loaded only if the manifests have their CRD. See
	// [KindsNeedingCRDs].
	RequireCRDs []string
}

// Load reads files and directories, or standard input for "-", and renders what they deploy.
func Load(ctx context.Context, paths []string, o Options) (*Inventory, error) {
	found, err := render.ReadMesh(ctx, paths, o.Render)
	if err != nil {
		return nil, err
	}
	return build(ctx, found, o)
}

// Parse is like Load for plain manifests in memory.
func Parse(name string, text []byte, o Options) (*Inventory, error) {
	found := manifest.Parse(name, text)
	if o.Render.Namespace == "" {
		found.InferMissingNamespaces()
	}
	return build(context.Background(), render.MeshOf(found), o)
}

// loader builds an Inventory.
type loader struct {
	*Inventory
	options Options
	// byKind holds the user's objects with all their fields, sorted by namespace and name.
	byKind map[kind][]manifest.Object
	// byID holds the same objects.
	byID map[objectID]manifest.Object
	// added holds the IDs of the inventory's objects.
	added     map[objectID]bool
	workloads []*workload
	// workloadNames holds the keys of the workloads.
	workloadNames map[string]bool
	// injectsByDefault reports that namespaces need no label to get sidecars.
	injectsByDefault bool
}

type objectID struct {
	kind
	namespace, name string
}

func idOf(o manifest.Object) objectID {
	return objectID{kindOf(o.Unstructured), o.GetNamespace(), o.GetName()}
}

func build(ctx context.Context, found *render.Mesh, o Options) (*Inventory, error) {
	l := newLoader(found, o)
	if err := l.loadSettings(ctx, found.IstioReleases); err != nil {
		return nil, err
	}
	l.addConfiguration()
	l.findWorkloads()
	l.findGateways()
	l.addMissingClients()
	l.chooseProxies()
	if len(l.Proxies) == 0 {
		return nil, l.noProxyError()
	}
	l.addPods()
	if err := l.addServices(); err != nil {
		return nil, err
	}
	l.checkHosts()
	l.addNamespaces()
	l.orderObjects()
	contents := lists.Map(l.Objects, func(o Object) any { return []any{o.Content.Object, o.Wave} })
	l.Digest = "sha256:" + manifest.DigestOf(contents, l.Settings, l.Proxies, l.CRDs)
	for _, o := range l.Objects { // after the digest, which must match that of a stored campaign
		redact.Requests(o.Content.Object)
	}
	return l.Inventory, nil
}

func newLoader(found *render.Mesh, o Options) *loader {
	l := &loader{Inventory: &Inventory{addresses: map[string]string{}}, options: o,
		byKind: map[kind][]manifest.Object{}, byID: map[objectID]manifest.Object{},
		added: map[objectID]bool{}, workloadNames: map[string]bool{}}
	for _, p := range found.Problems {
		l.NotLoaded = append(l.NotLoaded, Omission{Location: p.Location, Reason: p.Text})
	}
	for _, u := range found.Unrendered {
		l.NotLoaded = append(l.NotLoaded, Omission{Object: u.Name, Location: u.Location, Reason: cmp.Or(u.Detail, u.Cause)})
	}
	for _, object := range found.Objects {
		l.read(object)
	}
	for _, objects := range l.byKind {
		slices.SortFunc(objects, func(a, b manifest.Object) int {
			return cmp.Or(cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
		})
	}
	return l
}

// read indexes one of the user's objects if it can affect the mesh.
func (l *loader) read(o manifest.Object) {
	isNeeded, err := classify(o)
	if (isNeeded || err != nil) && o.IsListItem() {
		o.Line = o.FieldPosition("apiVersion").Line
	}
	if isNeeded {
		if o, err = o.Whole(); err == nil {
			err = checkMetadata(o)
		}
	}
	if err != nil {
		l.omit(o, "%v", err)
	}
	if !isNeeded || err != nil {
		return
	}
	if slices.Contains(clusterScoped, kindOf(o.Unstructured)) {
		o.SetNamespace("")
	} else if o.GetNamespace() == "" {
		o.SetNamespace(cmp.Or(l.options.Render.Namespace, "default"))
	}
	id := idOf(o)
	first, isDuplicate := l.byID[id]
	switch {
	case !isDuplicate:
		l.byID[id], l.byKind[id.kind] = o, append(l.byKind[id.kind], o)
	case id.kind == kindConfigMap || id.kind == kindOperator: // loadSettings rejects those that differ
		l.byKind[id.kind] = append(l.byKind[id.kind], o)
	case id.kind != kindServiceAccount && meshDigest(o) != meshDigest(first):
		l.omit(o, "it is already defined differently in %s; pass the manifests of one cluster at a time",
			cmp.Or(first.DeployedAs, first.Location()))
	}
}

// meshDigest returns a hash of the parts of an object that can affect the mesh.
func meshDigest(o manifest.Object) string {
	return manifest.DigestOf(o.Object["spec"], o.GetLabels(), istioAnnotations(o.GetAnnotations()))
}

func (l *loader) omit(o manifest.Object, format string, args ...any) {
	l.NotLoaded = append(l.NotLoaded, Omission{Object: o.String(), Location: o.Location(), Reason: fmt.Sprintf(format, args...)})
}

// note adds a note that ends with a list of names, unless there are none.
func (l *loader) note(text string, names []string) {
	if len(names) > 0 {
		l.Notes = append(l.Notes, text+": "+suggest.List(lists.Unique(names), 5))
	}
}

func (l *loader) noProxyError() error {
	parts := []string{"the manifests contain no workload with a sidecar, no gateway and no Istio resource"}
	if n := len(l.NotLoaded); n > 0 {
		parts = append(parts, fmt.Sprintf("not loaded: %d, for example %s", n, l.NotLoaded[0]))
	}
	return errors.New(strings.Join(parts, "; "))
}
