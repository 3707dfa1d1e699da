package render

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/yamledit"
)

// TestNewFieldsAvoidOtherBlocks has templates in which @ marks the place of a new field.
func TestNewFieldsAvoidOtherBlocks(t *testing.T) {
	t.Parallel()
	const start = "containers:\n- name: app\n  image: app\n"
	for name, rest := range map[string]string{
		"no action": "  tty: true\n@\n# disks\nvolumes: []\n",
		"with": "  {{- with .Values.r }}\n  resources:\n" +
			"    {{- toYaml . | nindent 4 }}\n  {{- end }}\n@volumes: []\n",
		"range":             "  env:\n  {{- range .Values.env }}\n  - name: a\n  {{- end }}\n@",
		"else":              "  {{- if .Values.a }}\n  tty: true\n  {{- else }}\n  stdin: true\n  {{- end }}\n@",
		"block over levels": "@  {{- if .Values.a }}\n  tty: true\nvolumes: []\n  {{- end }}\n",
		"unindented action": "  resources:\n{{ toYaml .Values.r | indent 4 }}\n" +
			"@{{- include \"sidecar\" . | nindent 0 }}\n",
		"optional container":  "@{{- if .Values.a }}\n- name: other\n{{- end }}\n",
		"action on two lines": "  {{- if and .Values.a\n  .Values.b }}\n  tty: true\n  {{- end }}\n@",
		"trimming action":     "@  {{- if .Values.a }}\n  tty: true\n  {{- end -}}\n",
	} {
		for _, newline := range []string{"\n", "\r\n"} {
			form := func(field string) string {
				return strings.ReplaceAll(strings.Replace(start+rest, "@", field, 1), "\n", newline)
			}
			c := fileChange{Change: yamledit.Change{Line: 2, Path: []string{"0", "probe", "port"}, Value: 80}}
			if got, err := c.applyToTemplate([]byte(form(""))); string(got) != form("  probe:\n    port: 80\n") {
				t.Errorf("%s: %v\n%s", name, err, got)
			}
		}
	}
}

func FuzzPlaceField(f *testing.F) {
	f.Add("a:\n  {{- if .b }}\n  c: d\n  {{- end }}\n", 20, 2)
	f.Fuzz(func(t *testing.T, template string, at, indent int) {
		if place := placeField([]byte(template), at, indent); place != at && (place < -1 || place > len(template)) {
			t.Errorf("got %d", place)
		}
	})
}
