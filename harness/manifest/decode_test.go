package manifest

import (
	"reflect"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/yaml"
	"pgregory.net/rapid"
)

// decode agrees with Kubernetes' parser on random combinations of YAML fragments.
func TestDecodeAgreesWithKubernetes(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		usual, rollout, "a: 1\nb: 1.0\nc: 1.5\nd: 1e3\ne: 0x1f\nf: 0644\ng: 1_000\nh: yes\ni: ~\nj: 2024-01-01\nk: 12345678901234567890\nl: -9223372036854775808\nm: 1e30\n",
		"1: a\n2.5: b\ntrue: c\n.inf: d\n",
		"a: .nan", "? [a]\n: b\n", "- 1\n- [2, {3: 4}]\n", "a: &a {b: 1}\nc: *a\nd: {<<: *a, e: 2}\n", "a: !!binary aGk=\n",
		"a: !!binary /w==\n", "a: \"\\xff\\u2028\"\n", "~: a\n", "a: !!float 3\n", "9223372036854775807", "a: 9007199254740993.0\n",
	} {
		sameAsKubernetes(t, text)
	}
	pieces := []string{
		"a", "b", ": ", ":", "\n", "\n  ", "- ", "{", "}", "[", "]", ", ", "1", "-1", "1.5", "0x1F", "0o7",
		"017", "1e3", "1_0", ".5", "+.inf", ".nan", "yes", "off", "null", "~", "true",
		"'x'", `"\u00e9\x41"`, "|\n  x\n", ">-\n  x y\n", "&a ", "*a", "<<: *a", "!!str ", "!!int ",
		"!!binary aGk=", "# c\n", "2024-01-01", "12345678901234567890", "1.0", "? ",
	}
	rapid.Check(t, func(t *rapid.T) {
		sameAsKubernetes(t, strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 1, 20).Draw(t, "pieces"), ""))
	})
}

func sameAsKubernetes(t interface {
	Errorf(format string, args ...any)
}, text string) {
	var want any
	wrong := yaml.Unmarshal([]byte(text), &want)
	got, _, err := decode([]byte(text))
	if (err == nil) != (wrong == nil) {
		t.Errorf("%q: error %v, want %v", text, err, wrong)
	} else if err == nil && !reflect.DeepEqual(got, want) {
		t.Errorf("%q: %#v, want %#v", text, got, want)
	}
}
