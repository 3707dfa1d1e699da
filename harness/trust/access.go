package trust

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/clientset"
	"reckon.dev/reckon/harness/record"
)

// Wish is what somebody wants of a cluster.
type Wish struct {
	Context   string
	Namespace string
	Tier      Tier
}

// Access is a trusted cluster: only Open makes one that leads anywhere.
type Access struct {
	Cluster
	config *rest.Config
}

// answerLimit bounds the wait for a server's first answer.
const answerLimit = 30 * time.Second

// Open looks whether a cluster may be touched so, and how far. Server and certificate
// authority are checked before credentials are sent anywhere, the UID of kube-system after,
// as many clusters may be behind one address. What is not trusted is a Refusal.
func (p Place) Open(ctx context.Context, now time.Time, w Wish) (*Access, error) {
	f, err := p.find(w.Context)
	if err != nil {
		return nil, err
	}
	trusted, err := read(p.file())
	if err != nil {
		return nil, err
	}
	candidates, err := f.among(trusted, p.file(), now)
	if err != nil {
		return nil, err
	}
	config, err := f.rest()
	if err != nil {
		return nil, err
	}
	uid, err := uidOf(ctx, w.Context, config)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(candidates, func(c Cluster) bool { return c.UID == uid })
	if i < 0 {
		return nil, Refuse("%s is another cluster behind the same address than %s trusts: the UID of its kube-system is %s, not %s",
			w.Context, candidates[0].place, uid, candidates[0].UID)
	}
	c := candidates[max(i, slices.IndexFunc(candidates, func(c Cluster) bool { return c.UID == uid && c.Tier.like(w.Tier) }))]
	switch {
	case w.Namespace != "" && !slices.Contains(c.Namespaces, w.Namespace):
		return nil, Refuse("the namespace %s is not among those of %s that %s trusts: %s", w.Namespace, w.Context, c.place, strings.Join(c.Namespaces, ", "))
	case !c.Tier.allows(w.Tier):
		return nil, Refuse("%s trusts %s for the tier %s, and this wants %s", c.place, w.Context, c.Tier, w.Tier)
	}
	return &Access{Cluster: c, config: config}, nil
}

func (p Place) file() string {
	if p.File == "" {
		return DefaultFile
	}
	return p.File
}

// among are the entries that a context may be, as far as that can be told without asking it.
func (f *found) among(trusted []Cluster, file string, now time.Time) ([]Cluster, error) {
	here := slices.DeleteFunc(slices.Clone(trusted), func(c Cluster) bool { return !same(c.Server, f.server) })
	if len(here) == 0 {
		return nil, Refuse("%s does not trust %s (%s): `reckon trust --context %s` writes down what may be touched there", file, f.context, f.server, f.context)
	}
	known := slices.DeleteFunc(slices.Clone(here), func(c Cluster) bool { return c.CA != f.ca })
	if len(known) == 0 {
		return nil, Refuse("%s has another certificate authority than %s trusts: %s, not %s", f.context, here[0].place, f.ca, here[0].CA)
	}
	live := slices.DeleteFunc(slices.Clone(known), func(c Cluster) bool { return c.expired(now) })
	if len(live) == 0 {
		return nil, Refuse("%s trusted %s until %s: look at the entry again, and give it another day", known[0].place, f.context, known[0].Expires)
	}
	return live, nil
}

// uidOf asks for the UID of kube-system. The right to read that one namespace is enough: a
// server authorizes it inside the namespace.
func uidOf(ctx context.Context, name string, config *rest.Config) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, answerLimit, fmt.Errorf("no answer within %s", answerLimit))
	defer cancel()
	kube, err := clientset.NewForConfig(config)
	if err != nil {
		return "", fmt.Errorf("the context %s: %w", name, err)
	}
	ns, err := kube.CoreV1().Namespaces().Get(ctx, metav1.NamespaceSystem, metav1.GetOptions{})
	switch {
	case apierrors.IsForbidden(err):
		return "", Refuse("%s does not let us see which cluster it is, for want of the right to get the namespace kube-system (a Role there is enough: `reckon trust --help` has it)", name)
	case apierrors.IsUnauthorized(err):
		return "", Refuse("%s does not take the credentials of its context: %v", name, err)
	case err != nil && context.Cause(ctx) != nil:
		return "", fmt.Errorf("asking %s which cluster it is: %w", name, context.Cause(ctx))
	case err != nil:
		return "", fmt.Errorf("asking %s which cluster it is: %w", name, err)
	}
	return string(ns.UID), nil
}

// Look says what an entry for a context would be, of which nothing is trusted yet.
func (p Place) Look(ctx context.Context, name string) (Cluster, error) {
	f, err := p.find(name)
	if err != nil {
		return Cluster{}, err
	}
	config, err := f.rest()
	if err != nil {
		return Cluster{}, err
	}
	uid, err := uidOf(ctx, name, config)
	return Cluster{Context: name, Server: f.server, CA: f.ca, UID: uid}, err
}

// Write is a kind of write to an object that a plan names.
type Write struct {
	// Verb and Resource are as a recording has them: "patch", "rollouts.argoproj.io/status".
	Verb     string `json:"verb"`
	Resource string `json:"resource"`
	// Name is "namespace/name".
	Name string `json:"name"`
}

func (w Write) String() string { return w.Verb + " " + w.Resource + " " + w.Name }

// ErrNotPlanned is returned for a write that nobody was told of. It never leaves this machine.
var ErrNotPlanned = errors.New("this write is not part of the plan")

// questions are calls by POST that leave nothing behind: may we do that?
const questions = "selfsubjectaccessreviews.authorization.k8s.io"

// Config is for clients that may read, and write no more than that.
func (a *Access) Config(writes ...Write) *rest.Config {
	config := rest.CopyConfig(a.config)
	config.Wrap(func(base http.RoundTripper) http.RoundTripper { return gate{base, writes} })
	return config
}

type gate struct {
	base   http.RoundTripper
	writes []Write
}

// RoundTrip implements http.RoundTripper.
func (g gate) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Method != http.MethodGet && req.Method != http.MethodHead {
		verb, resource, name := record.Asked(req)
		if w := (Write{verb, resource, name}); (verb != "create" || resource != questions) && !slices.Contains(g.writes, w) {
			return nil, fmt.Errorf("%w: %s", ErrNotPlanned, w)
		}
	}
	return g.base.RoundTrip(req)
}
