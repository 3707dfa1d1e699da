package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A Problem is a file or document that was not loaded.
type Problem struct {
	Remark
	Kind ProblemKind
	// MentionsMesh reports that the document may contain an object that configures a service mesh.
	MentionsMesh bool
	// IsObject reports that the document was parsed, and is an object with an invalid field.
	IsObject bool
	// digest is the hash of the document, if it was read.
	digest string
	// readError is why the file could not be read, for ProblemUnreadable.
	readError string
	// IsUnidentified becomes Input.IsUnidentified.
	IsUnidentified bool
}

// newProblem returns the Problem for a text that cannot be parsed.
func newProblem(remark Remark, text []byte, err error) Problem {
	p := Problem{Remark: remark, digest: DigestOf(text)}
	text = bytes.ReplaceAll(text, []byte{0}, nil) // as in UTF-16 without a byte order mark
	p.Kind, p.MentionsMesh = problemKind(text, err), MentionsMesh(text)
	_, isParsed := errors.AsType[*documentError](err)
	p.IsUnidentified = errors.Is(err, errNoHeader) ||
		p.Kind == ProblemUnrelated && (failedDownload.Match(text) || !isParsed && !kindKey.Match(text) && !isTemplate(text))
	return p
}

// failedDownload matches what takes the place of a file that was not fetched: a Git LFS pointer, an HTTP
// status, or a web page.
var failedDownload = regexp.MustCompile(`\A(version https://git-lfs\.|[45]\d\d:? [\w ]+\s*\z|(?i:<!doctype|<html))`)

// meshMention matches the API version of an Istio or Gateway API resource, and the other kinds that
// istiod reads and workloadMention does not match.
var meshMention = regexp.MustCompile(`apiVersion\W+(\w+\.istio\.io|gateway\.networking\.(x-)?k8s\.io)/|` +
	`(?s:apiVersion.*istio-injection)|(?m:^\W{0,8}kind\W{1,8}(Service|Namespace|DaemonSet|Pod|VirtualService|DestinationRule|Gateway|ServiceEntry|Sidecar|` +
	`EnvoyFilter|AuthorizationPolicy|(Peer|Request)Authentication|(HTTP|GRPC)Route)\b)`)

// MentionsMesh is like MentionsWorkload for the other objects that configure a service mesh.
func MentionsMesh(text []byte) bool { return meshMention.Match(text) }

// ProblemKind classifies a Problem by what the document may contain.
type ProblemKind int

const (
	// ProblemInvalid is a malformed document that may contain an object of a kind that Reckon reads.
	ProblemInvalid ProblemKind = iota
	// ProblemUnreadable is a file or directory that could not be read.
	ProblemUnreadable
	// ProblemTemplate is a template outside a chart that may produce a workload.
	ProblemTemplate
	// ProblemKustomization and ProblemChart are input that must be rendered first.
	ProblemKustomization
	ProblemChart
	// ProblemDuplicate is an object with the same name as one that was loaded.
	ProblemDuplicate
	// ProblemUnrelated is a document that cannot contain a workload, such as another tool's
	// configuration.
	ProblemUnrelated
	// ProblemJoined is an object that follows another without "---". Both are loaded.
	ProblemJoined
)

// MayHideWorkload reports whether the document may contain a workload that was not read.
func (p Problem) MayHideWorkload() bool {
	return p.Kind != ProblemDuplicate && p.Kind != ProblemUnrelated
}

// lineSuffix matches the line at the end of a location. A file name may contain colons too.
var lineSuffix = regexp.MustCompile(`:\d+$`)

// File returns the problem's location without the line.
func (p Problem) File() string { return lineSuffix.ReplaceAllString(p.Location, "") }

// Remarks returns the locations and messages of problems.
func Remarks(problems []Problem) []Remark {
	return lists.Map(problems, func(p Problem) Remark { return p.Remark })
}

// A documentError is a parse error whose ProblemKind does not depend on the document's text.
type documentError struct {
	kind ProblemKind
	text string
}

func (e *documentError) Error() string { return e.text }

var (
	errNotMapping    = &documentError{ProblemUnrelated, "not a Kubernetes object: expected apiVersion, kind and metadata"}
	errNoKind        = &documentError{ProblemUnrelated, "not a Kubernetes object: apiVersion or kind is missing"}
	errNoHeader      = &documentError{ProblemUnrelated, "the document has metadata and a spec, but neither apiVersion nor kind"}
	errKustomization = &documentError{ProblemKustomization, "this is a kustomization; render it first with kustomize build"}
	errChartFile     = &documentError{ProblemChart, "this is a Helm chart; render it first with helm template"}
	errCutOff        = &documentError{ProblemInvalid, "the document ends before its metadata"}
	errKubectlTable  = &documentError{ProblemInvalid, "this is kubectl's table output; add -o yaml to kubectl get"}
)

// workloadMention matches the kind of a workload, of an object that affects or deploys one, or a
// kind that a template fills in. It tolerates broken syntax.
var workloadMention = regexp.MustCompile(`(?i)\bkind(\W{1,8}(Rollout|Deployment|StatefulSet|HorizontalPodAutoscaler|ScaledObject|` +
	`PodDisruptionBudget|(Cluster)?AnalysisTemplate|Application|ApplicationSet|HelmRelease|Kustomization|List)(List|s)?\b|["']?: *["']?(\{\{|\$))`)

// MentionsWorkload reports whether a text, such as a template or broken YAML, may define a workload,
// an autoscaler, a PodDisruptionBudget, an analysis, or an object that deploys others.
func MentionsWorkload(text []byte) bool { return workloadMention.Match(text) }

// workloadAPI matches the API version of the kinds in workloadMention.
var workloadAPI = regexp.MustCompile(`apiVersion\W+(apps|autoscaling|policy|keda\.sh|argoproj\.io|\w+\.toolkit\.fluxcd\.io)/`)

// kindKey matches the key "kind" at the top level of a document.
var kindKey = regexp.MustCompile(`(?m)^["']?kind["']? *:`)

// groupVersionKey matches the apiVersion of a custom resource at the top level of a document.
var groupVersionKey = regexp.MustCompile(`(?m)^apiVersion: *["']?[\w.-]+/v\d`)

// problemKind classifies the error of a document.
func problemKind(text []byte, err error) ProblemKind {
	if known, ok := errors.AsType[*documentError](err); ok {
		return known.kind
	}
	mayBeWorkload := MentionsWorkload(text) || !kindKey.Match(text) && workloadAPI.Match(text)
	switch {
	case !mayBeWorkload && !(knownKindMention.Match(text) && bytes.Contains(text, []byte("apiVersion"))) &&
		!(kindKey.Match(text) && groupVersionKey.Match(text) && !errors.Is(err, errDocumentTooLarge)):
		return ProblemUnrelated
	case errors.Is(err, errDocumentTooLarge) || !isTemplate(text):
		return ProblemInvalid
	case mayBeWorkload:
		return ProblemTemplate
	}
	return ProblemUnrelated
}

var (
	// templateLine matches an action of Go templates, Jinja, ERB, Terraform or ytt in a place where it breaks
	// a manifest: at the start of a line or of an unquoted value.
	templateLine = regexp.MustCompile(`(^[ -]*|^[ -]*[\w./-]+: +)(\{\{|\{%|<%|%\{|#@ )|^ *\$\{`)
	// blockScalarStart matches a line after which a block scalar begins.
	blockScalarStart = regexp.MustCompile(`(:|^[ -]*-) +[|>][-+\d]*\s*(#.*\s*)?$`)
)

// isTemplate reports whether a text that cannot be parsed is the input of a template engine. Actions
// inside block scalars do not count, because valid ApplicationSets and analyses have them there.
func isTemplate(text []byte) bool {
	if helmPlaceholder.Match(text) {
		return true
	}
	blockIndent := -1 // of the line that started the current block scalar
	for line := range bytes.Lines(text) {
		rest := bytes.TrimLeft(line, " ")
		indent := len(line) - len(rest)
		if blockIndent >= 0 && (indent > blockIndent || len(rest) == 0 || isSpace(rest[0])) {
			continue
		}
		if templateLine.Match(line) {
			return true
		}
		blockIndent = -1
		if blockScalarStart.Match(line) {
			blockIndent = len(line) - len(bytes.TrimLeft(line, " -"))
		}
	}
	return false
}

// cutOffHeader matches a document that has only an apiVersion, or that and one more line. It captures
// the API group and the second line.
var cutOffHeader = regexp.MustCompile(`\AapiVersion: *(?:(.*)/)?.*\s*(.*)\s*\z`)

// isCutOff reports whether a document that is not an object is the beginning of one.
func isCutOff(text []byte) bool {
	if bytes.HasPrefix([]byte("apiVersion"), bytes.TrimSpace(text)) {
		return true
	}
	found := cutOffHeader.FindSubmatch(text)
	if found == nil {
		return false
	}
	group, second := string(found[1]), string(found[2])
	isStartOfKind := func(kind string) bool { return strings.HasPrefix("kind: "+kind, strings.TrimSpace(second)) }
	return second == "" || groupNamed(group) != nil && slices.ContainsFunc(groupNamed(group).kinds, isStartOfKind)
}

// TriageProblems splits the problems found while reading manifests into warnings and an error. An
// unreadable document is an error if it may be the workload's autoscaler or PodDisruptionBudget,
// without which an unsafe workload could look safe. Unrendered Kustomize or Helm input, and
// duplicate or joined objects, are only warnings.
func TriageProblems(problems []Problem) (notes []string, err error) {
	const maxNotes = 3
	for _, p := range problems {
		switch p.Kind {
		case ProblemUnrelated:
		case ProblemDuplicate, ProblemJoined, ProblemKustomization, ProblemChart:
			notes = append(notes, p.String())
		default:
			return nil, fmt.Errorf("%s; fix or remove this document, because it may affect the result", p)
		}
	}
	if more := len(notes) - maxNotes; more > 0 {
		notes = append(notes[:maxNotes], fmt.Sprintf("%d more documents are not used", more))
	}
	return notes, nil
}

// companionKinds are the kinds of autoscalers and PodDisruptionBudgets. knownGroups has their groups.
var companionKinds = []string{"HorizontalPodAutoscaler", "ScaledObject", "PodDisruptionBudget"}

// IsAutoscalerOrPDB reports whether an object is an autoscaler or a PodDisruptionBudget.
func IsAutoscalerOrPDB(o Object) bool {
	return slices.Contains(companionKinds, o.GetKind()) && isKnownKind(o.GroupVersionKind())
}

// invalidField returns the field that makes an object unreadable. Such an object would otherwise be
// skipped or get default values, and change the result unnoticed.
func invalidField(o Object) (field []string, err error) {
	if name, err := misspelledType(o); err != nil {
		return []string{name}, err
	}
	if s, ok := AsAutoscaler(o); ok {
		for _, at := range []string{s.MinField, s.MaxField} {
			field = strings.Split(at, ".")
			switch value := tree.MapAt(o.Object, "spec")[field[1]]; value.(type) {
			case nil, int64:
			default:
				return field, fmt.Errorf("%s: %s is %s, expected an integer without quotes", o, at,
					describeValue(value, nil))
			}
		}
	}
	return nil, nil
}
