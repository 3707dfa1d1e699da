package fielddiff

import (
	"cmp"
	"path/filepath"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/util/tree"
)

// An aspect gives a plain name to the fields whose path matches a pattern.
type aspect struct {
	path *regexp.Regexp
	// name may refer to the groups of path.
	name string
	// hasValues is set if the values cannot be credentials, and are short.
	hasValues bool
}

func named(path, name string) aspect  { return aspect{regexp.MustCompile(path), name, false} }
func valued(path, name string) aspect { return aspect{regexp.MustCompile(path), name, true} }

// encryptedValues stands for all fields that SOPS has encrypted, because it rewrites unchanged ones too.
const encryptedValues = "encrypted values"

// aspects is searched in order. A field that is not listed is named by the start of its path, without its values.
var aspects = []aspect{
	valued(`ontainers\[[^]]*\]\.image$`, "image"),
	named(`ontainers\[[^]]*\]\.env\[([^]]*)\]`, "variable $1"),
	named(`ontainers\[[^]]*\]\.(env|envFrom)\b`, "variables"),
	named(`ontainers\[[^]]*\]\.(command|args)\b`, "command"),
	valued(`ontainers\[[^]]*\]\.resources\.(request|limit)s\.(cpu|memory)$`, "$2 $1"),
	named(`ontainers\[[^]]*\]\.(readiness|liveness|startup)Probe`, "$1 probe"),
	named(`ontainers\[[^]]*\]\.lifecycle\.(\w+)`, "$1 hook"),
	named(`ontainers\[[^]]*\]\.lifecycle`, "lifecycle hook"),
	named(`\.(?:volumeMounts|volumes)\[([^]]*)\]`, "volume $1"),
	named(`ontainers\[[^]]*\]\.(\w+)`, "$1"),
	named(`\.(?:containers|initContainers)\[([^]]*)\]$`, "container $1"),
	named(`\.template\.metadata\.(labels|annotations)`, "pod $1"),
	valued(`\.template\.spec\.(serviceAccountName|priorityClassName|terminationGracePeriodSeconds)$`, "$1"),
	named(`\.template\.spec\.(\w+)`, "$1"),
	valued(`^spec\.(replicas|minReplicas|maxReplicas|minAvailable|maxUnavailable|schedule|suspend|paused)$`, "$1"),
	valued(`^spec\.type$`, "type"),
	valued(`^spec\.(?:strategy|updateStrategy)\.type$`, "strategy"),
	valued(`^spec\.strategy\.\w+\.(steps|maxSurge|maxUnavailable)$`, "$1"),
	valued(`^spec\.ports\[[^]]*\]\.(port|targetPort)$`, "$1"),
	valued(`^spec\.resources\.requests\.(storage)$`, "$1"),
	valued(`^spec\.(?:chart\.spec\.version|sources?(?:\[\w*\])?\.targetRevision|ref\.(?:tag|semver))$`, "version"),
	valued(`^(?:dependencies|helmCharts)\[([^]]*)\]\.version$`, "chart $1"),
	valued(`^spec\.(?:values|source\.helm\.valuesObject)\.((?:.*\.)?(?:image\.tag|replicas|replicaCount))$`,
		"value $1"),
	named(`^spec\.(?:values|sources?(?:\[\w*\])?\.helm\.valuesObject)\.([\w-]+)`, "value $1"),
	named(`^spec\.sources?(?:\[\w*\])?\.helm`, "Helm values"),
	named(`^(?:data|stringData|binaryData|spec\.encryptedData)[.\[]([\w.-]+)`, "key $1"),
	named(`^sops\.`, encryptedValues),
	named(`^metadata\.(\w+)`, "$1"),
	named(`^spec\.strategy\.\w+\.(\w+)`, "$1"),
	named(`^(?:spec\.)?(\w+)`, "$1"),
	named(`^`, "content"),
}

// Describe names in plain words what differs between two versions of an object.
func Describe(was, now manifest.Object) (details []string) {
	was, _ = was.Whole() // an unreadable one has only its metadata
	now, _ = now.Whole()
	hasSidecars := len(tree.Select(now.Object, "spec.template.spec.containers.*")) > 1
	for _, c := range Diff("", was.Object, now.Object) {
		detail, container := describeField(c), containerOfField.FindStringSubmatch(c.Path)
		switch {
		case c.Path == "metadata.name": // a generator has changed its hash
			continue
		case c.Path == "spec.type" && now.GetKind() != "Service":
			detail = "type"
		case hasSidecars && container != nil:
			detail += " in " + container[1]
		}
		details = append(details, detail)
	}
	return lists.Unique(details)
}

// DescribeFile is Describe for two texts of a Chart.yaml, a kustomization or a values file. It returns nil unless both
// are YAML mappings.
func DescribeFile(name, was, is string) []string {
	var both [2]manifest.Object
	for i, text := range []string{was, is} {
		var fields map[string]any
		if yaml.Unmarshal([]byte(text), &fields) != nil || fields == nil {
			return nil
		}
		if fields["apiVersion"] == nil && !strings.HasPrefix(filepath.Base(name), "kustomization.") {
			fields = map[string]any{"spec": map[string]any{"values": fields}} // as in a HelmRelease
		}
		both[i].Unstructured = &unstructured.Unstructured{Object: fields}
	}
	return Describe(both[0], both[1])
}

var (
	containerOfField = regexp.MustCompile(`ontainers\[([^]]*)\]\.`)
	// unquotable matches a mapping, a text, or an address with a user or a password.
	unquotable = regexp.MustCompile(`[{"\n]|://|@.*/`)
)

func describeField(c findings.FieldChange) string {
	path := strings.TrimPrefix(c.Path, orderOf)
	a, _ := lists.Find(aspects, func(a aspect) bool { return a.path.MatchString(path) })
	match := a.path.FindStringSubmatchIndex(path)
	name, isWhole := string(a.path.ExpandString(nil, a.name, path, match)), match[1] == len(path)
	switch {
	case path != c.Path:
		return "order of " + name
	case podspec.IsEncrypted(c.Old) && podspec.IsEncrypted(c.New):
		return encryptedValues
	case a.hasValues && !unquotable.MatchString(c.Old) && !unquotable.MatchString(c.New):
		return name + " " + transition(cmp.Or(c.Old, "unset"), cmp.Or(c.New, "unset"))
	case isWhole && c.Old == "":
		return name + " added"
	case isWhole && c.New == "":
		return name + " removed"
	}
	return name
}

// digest matches a long hexadecimal number, and captures as much of it as people compare.
var digest = regexp.MustCompile(`\b([0-9a-f]{7})[0-9a-f]{25,}\b`)

// transition returns "OLD → NEW". Of two images in one repository, it names the repository once and briefly.
func transition(was, is string) string {
	const maxLength = 80
	if a, b := digest.ReplaceAllString(was, "$1"), digest.ReplaceAllString(is, "$1"); a != b {
		was, is = a, b
	}
	start := strings.LastIndexByte(was, '/') + 1
	name, oldTag, hasTag := strings.Cut(was[start:], ":")
	if newTag, isSame := strings.CutPrefix(is, was[:start]+name+":"); hasTag && isSame {
		was, is = name+":"+oldTag, newTag
		oldVersion, _, _ := strings.Cut(was, "@")
		if newVersion, _, _ := strings.Cut(is, "@"); oldVersion != name+":"+newVersion {
			was, is = oldVersion, newVersion
		}
	}
	return text.Truncate(was, maxLength) + " → " + text.Truncate(is, maxLength)
}
