package settingsfile

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/wildcard"
)

// The values that a file may name, apart from rules.
var (
	// Guards lists the guards that can have a limit.
	Guards     = []string{"overload", "to-nobody", "errors"}
	components = []string{"argo-rollouts", kubernetes, "prometheus"}
	levels     = []string{"error", "warning", "info", string(LevelOff)}
	shutdowns  = []string{string(Drain), string(Exit)}
)

// fixedRules report what Reckon could not examine or what an upgrade does, and have no level to set.
var fixedRules = []string{"unchecked", "upgrade"}

// maxDuration is the longest proxy delay that scenarios take. It is also ample for the other durations.
const maxDuration = 10 * time.Minute

var (
	// release matches a published version. A directory, which --version also takes, would be compiled and run.
	release = regexp.MustCompile(`^v?(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-[a-z]+[a-z\d]*(\.[1-9]\d*)?)?$`)
	// noContent matches a file that has only comments, or an empty document.
	noContent = regexp.MustCompile(`^(\s|#[^\r\n]*([\r\n]|$)|---|\.\.\.)*$`)
	// notLocal matches a URL, a home directory, a drive or a step up. Alternatives in braces could hide the last one.
	notLocal = regexp.MustCompile(`^~|^[A-Za-z][\w+.-]*:|(^|[/{,])\.\.($|[/},])`)
)

// parse reads the text of a file. rules lists the IDs of all rules.
func (f *File) parse(text []byte, rules []string) error {
	if decoded, err := strictyaml.ToUTF8(text); err == nil && noContent.Match(decoded) {
		return nil
	}
	doc, err := strictyaml.Parse(f.Name, text)
	if err != nil {
		return err
	}
	f.node = doc.Root()
	if err := doc.Decode(&f.Settings); err != nil {
		return err
	}
	errs := []error{checkPaths(f.node.Find("exclude"), f.Exclude), checkPaths(f.node.Find("values"), f.Values), f.checkMaps(rules)}
	for i := range f.Assume {
		errs = append(errs, f.Assume[i].parse(f.node.Find("assume").Index(i)))
	}
	for i := range f.Accept {
		errs = append(errs, f.Accept[i].parse(f.node.Find("accept").Index(i), rules))
	}
	return cmp.Or(errs...)
}

const kubernetes = "kubernetes"

// kubernetesRelease matches a minor version, or a release with the suffix of a distribution.
var kubernetesRelease = regexp.MustCompile(`^v?(1\.[1-9]\d)(\.\d+([-+][\w.+-]+)?)?$`)

func versionFormat(component string) (pattern *regexp.Regexp, example string) {
	if component == kubernetes {
		return kubernetesRelease, "v1.34"
	}
	return release, "v1.9.2"
}

// KubernetesVersion returns the minor version that the settings state, such as "v1.34", or "".
func (s Settings) KubernetesVersion() string {
	return kubernetesRelease.ReplaceAllString(s.Versions[kubernetes], "v$1")
}

// checkMaps validates the keys and values of versions, limits and rules.
func (f *File) checkMaps(rules []string) error {
	var errs []error
	for _, component := range sortedKeys(f.Versions) {
		at := f.node.Find("versions", component)
		errs = append(errs, checkOneOf(at, "component", component, components))
		if pattern, example := versionFormat(component); !pattern.MatchString(f.Versions[component]) {
			errs = append(errs, at.Errorf("expected a release such as %s, got %q", example, f.Versions[component]))
		}
	}
	for _, guard := range sortedKeys(f.Limits) {
		if err := CheckLimit(guard, f.Limits[guard]); err != nil {
			errs = append(errs, f.node.Find("limits", guard).Errorf("%v", err))
		}
	}
	for _, rule := range sortedKeys(f.Rules) {
		at := f.node.Find("rules", rule)
		if slices.Contains(fixedRules, rule) {
			errs = append(errs,
				at.Errorf("the level of this rule is fixed; exclude the path, or accept the problem with a reason"))
		}
		errs = append(errs, checkRule(at, rule, rules), checkOneOf(at, "level", string(f.Rules[rule]), levels))
	}
	return cmp.Or(errs...)
}

// CheckLimit validates the limit of a guard.
func CheckLimit(guard string, limit float64) error {
	lowest, highest, unit := limitRange(guard)
	switch {
	case !slices.Contains(Guards, guard):
		return unknownError("limit", guard, Guards)
	case !(limit >= lowest && limit <= highest): // also true for NaN
		return fmt.Errorf("expected %s from %g to %g, got %g", unit, lowest, highest, limit)
	}
	return nil
}

func limitRange(guard string) (lowest, highest float64, unit string) {
	if guard == "overload" {
		return 1, 1000, "a multiple of a pod's normal load"
	}
	return 0, 100, "a percentage"
}

func unknownError(what, got string, known []string) error {
	return fmt.Errorf("unknown %s %q%s; expected one of %s", what, got, suggest.DidYouMean(got, known), strings.Join(known, ", "))
}

func checkOneOf(at strictyaml.Node, what, got string, known []string) error {
	if slices.Contains(known, got) {
		return nil
	}
	return at.Errorf("%v", unknownError(what, got, known))
}

func checkRule(at strictyaml.Node, rule string, rules []string) error {
	if slices.Contains(rules, rule) {
		return nil
	}
	return at.Errorf("unknown rule %q%s; see: reckon check --explain all", rule, suggest.DidYouMean(rule, rules))
}

// checkPaths requires patterns that stay inside the repository.
func checkPaths(list strictyaml.Node, patterns []string) error {
	for i, pattern := range patterns {
		switch {
		case !filepath.IsLocal(pattern) || notLocal.MatchString(pattern):
			return list.Index(i).Errorf("expected a path inside the repository, such as apps/legacy, got %q", pattern)
		case strings.Contains(pattern, `\`) || strings.HasPrefix(pattern, "!"):
			return list.Index(i).Errorf(`%q is not supported: separate directories with "/", and do not start with "!"`, pattern)
		}
	}
	return checkPatterns(list, patterns)
}

func checkPatterns(list strictyaml.Node, patterns []string) error {
	for i, pattern := range patterns {
		// Selectors join their patterns in braces, where a comma or an unpaired brace would change the meaning.
		if pattern == "" || !wildcard.IsValid(pattern, wildcard.Braces) || strings.ContainsAny(alternatives.ReplaceAllString(pattern, ""), `{},\`) {
			return list.Index(i).Errorf("invalid pattern %q; write one pattern for each item of the list, and close each { and [", pattern)
		}
	}
	return nil
}

var alternatives = regexp.MustCompile(`\{[^{}\\]*\}`)

func (s *Selector) parse(at strictyaml.Node) error {
	if s.Workloads != nil && len(s.Workloads) == 0 || s.Paths != nil && len(s.Paths) == 0 {
		return at.Errorf("an empty list matches no workload; add a pattern, or remove the field to match all")
	}
	if i := slices.IndexFunc(s.Workloads, func(pattern string) bool { return strings.Contains(pattern, " ") }); i >= 0 {
		return at.Find("workloads").Index(i).Errorf("expected NAME or NAMESPACE/NAME without a kind, got %q", s.Workloads[i])
	}
	if err := cmp.Or(checkPatterns(at.Find("workloads"), s.Workloads), checkPaths(at.Find("paths"), s.Paths)); err != nil {
		return err
	}
	s.compile()
	return nil
}

// A duration is a valid duration as the user wrote it, or "" if the field is absent.
type duration string

func (d *duration) UnmarshalJSON(text []byte) error {
	*d = duration(strings.Trim(string(text), `"`))
	if v := d.value(); v == nil || *v < 0 || *v > maxDuration {
		return fmt.Errorf("expected a duration from 0s to 10m, such as 15s, got %s", text)
	}
	return nil
}

func (d duration) value() *time.Duration {
	if v, err := time.ParseDuration(string(d)); err == nil {
		return &v
	}
	return nil
}

func (a *Assumption) parse(at strictyaml.Node) error {
	errs := []error{a.Selector.parse(at)}
	a.parsed = Assumptions{Shutdown: Shutdown(a.Shutdown), ShutdownDelay: a.ShutdownDelay.value(), StartupTime: a.StartupTime.value(),
		ProxyDelay: a.ProxyDelay.value(), Request: a.Request}
	if a.Request != nil {
		errs = append(errs, a.Request.Check(at.Find("request")))
	}
	if field := at.Find("shutdown"); !field.IsZero() {
		errs = append(errs, checkOneOf(field, "value", a.Shutdown, shutdowns))
	}
	if a.Nodes != nil && (*a.Nodes < 1 || *a.Nodes > maxNodes) {
		errs = append(errs, at.Find("nodes").Errorf("expected at least 1 and at most %d, got %d", maxNodes, *a.Nodes))
	} else if a.Nodes != nil {
		a.parsed.Nodes = *a.Nodes
	}
	return cmp.Or(errs...)
}

func (a *Acceptance) parse(at strictyaml.Node, rules []string) error {
	a.Reason = strings.Join(strings.Fields(a.Reason), " ")
	switch _, err := time.Parse(time.DateOnly, a.Expires); {
	case a.Rule == "":
		return at.FieldAt("rule").Errorf("the rule is missing; name the one whose problems you accept")
	case a.Reason == "":
		return at.FieldAt("reason").Errorf("the reason is missing; state why the problems are acceptable")
	case err != nil && !at.Find("expires").IsZero():
		return at.Find("expires").Errorf("expected a date as YYYY-MM-DD, got %q", a.Expires)
	}
	return cmp.Or(checkRule(at.Find("rule"), a.Rule, rules), a.Selector.parse(at))
}
