package render

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// write creates files in a temporary directory and returns it.
func write(t testing.TB, texts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range texts {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// base is a chart that many services share.
var base = map[string]string{
	"base/Chart.yaml": "apiVersion: v2\nname: base\nversion: 3.0.13\n",
	"base/values.yaml": `# What every service inherits.
replicas: 2
image: {repository: registry.example.com/app, tag: latest}
ports:
- {name: http, port: 8080}
autoscaling:
  enabled: false
  min: 2
  max: 20
canary:
  enabled: true
  minPodsPerReplicaSet: 2
  steps:
  - setWeight: 5
  - pause: {duration: 10s}
  - setWeight: 100
rollbackWindow:
  revisions: 3
resources:
  requests: {cpu: 100m, memory: 128Mi}
probes:
  readiness: {path: /ready, periodSeconds: 10}
`,
	"base/templates/_helpers.tpl": `{{- define "base.name" -}}
{{- default .Release.Name .Values.name | trunc 63 | trimSuffix "-" -}}
{{- end -}}
{{- define "base.labels" -}}
app.kubernetes.io/name: {{ include "base.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}
`,
	"base/templates/rollout.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: {{ include "base.name" . }}
  labels:
    {{- include "base.labels" . | nindent 4 }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  revisionHistoryLimit: 5
  {{- with .Values.rollbackWindow }}
  rollbackWindow:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "base.labels" . | nindent 6 }}
  strategy:
    canary:
      {{- if .Values.canary.enabled }}
      canaryService: {{ include "base.name" . }}-canary
      stableService: {{ include "base.name" . }}
      {{- if .Values.canary.minPodsPerReplicaSet }}
      minPodsPerReplicaSet: {{ .Values.canary.minPodsPerReplicaSet }}
      {{- end }}
      trafficRouting:
        istio:
          virtualService:
            name: {{ include "base.name" . }}
      steps:
        {{- toYaml .Values.canary.steps | nindent 8 }}
      {{- end }}
  template:
    metadata:
      labels:
        {{- include "base.labels" . | nindent 8 }}
    spec:
      containers:
      - name: app
        image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
        ports:
        {{- range .Values.ports }}
        - name: {{ .name }}
          containerPort: {{ .port }}
        {{- end }}
        readinessProbe:
          httpGet: {path: {{ .Values.probes.readiness.path }}, port: http}
          periodSeconds: {{ .Values.probes.readiness.periodSeconds }}
        resources:
          {{- toYaml .Values.resources | nindent 10 }}
`,
	"base/templates/services.yaml": `{{- range $suffix := list "" "-canary" }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "base.name" $ }}{{ $suffix }}
spec:
  selector:
    {{- include "base.labels" $ | nindent 4 }}
  ports:
  {{- range $.Values.ports }}
  - name: {{ .name }}
    port: {{ .port }}
  {{- end }}
{{- end }}
`,
	"base/templates/hpa.yaml": `{{- if .Values.autoscaling.enabled }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ include "base.name" . }}
spec:
  scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: {{ include "base.name" . }}}
  minReplicas: {{ .Values.autoscaling.min }}
  maxReplicas: {{ .Values.autoscaling.max }}
{{- end }}
`,
	"base/templates/virtualservice.yaml": `apiVersion: networking.istio.io/v1
kind: VirtualService
metadata:
  name: {{ include "base.name" . }}
spec:
  hosts: [{{ include "base.name" . }}]
  http:
  - name: primary
    route:
    - destination: {host: {{ include "base.name" . }}}
      weight: 100
    - destination: {host: {{ include "base.name" . }}-canary}
      weight: 0
`,
}

// overrides are canary steps that replace the chart's, modelled on a real set of services.
var overrides = []string{
	"[{setWeight: 100}]",
	"[{setWeight: 10}, {setWeight: 50}, {setWeight: 100}]",
	"[]",
	"[{setWeight: 100}, {pause: {duration: 10m}}]",
}

// shop returns the base chart and 310 services, of which 76 override the steps.
func shop() map[string]string {
	out := map[string]string{}
	for name, text := range base {
		out[name] = text
	}
	for i := range 310 {
		text := fmt.Sprintf("# Service %d.\nimage:\n  tag: v%d\nreplicas: %d\n", i, i, 1+i%3)
		if i < 76 {
			steps := overrides[i%len(overrides)]
			text += "canary:\n  minPodsPerReplicaSet: " + fmt.Sprint(i%2) + "\n  steps: " + steps + "\n"
		}
		out[fmt.Sprintf("services/s%03d/values.yaml", i)] = text
	}
	return out
}

func TestOneCommandRendersEveryService(t *testing.T) {
	t.Parallel()
	dir := write(t, shop())
	s, err := Read(t.Context(), []string{"base"}, Options{BaseDir: dir, ValuesFiles: []string{"services/*/values.yaml"}})
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Objects.Rollouts) != 310 || len(s.Objects.Unrendered) > 0 {
		t.Fatalf("%d Rollouts, problems %v", len(s.Objects.Rollouts), s.Objects.Unrendered)
	}
	first := s.Objects.Rollouts[0]
	if first.String() != "Rollout default/s000" || first.Location() != "services/s000/values.yaml:1" || first.UnhealthyReason != "" {
		t.Errorf("%s of %s: %s", first, first.Location(), first.UnhealthyReason)
	}
	if steps := strings.Count(fmt.Sprint(first.Object["spec"]), "setWeight"); steps != 1 {
		t.Errorf("%d weights in %v", steps, first.Object)
	}
}

func BenchmarkRender(b *testing.B) {
	dir := write(b, shop())
	for b.Loop() {
		if _, err := Read(b.Context(), []string{"base"},
			Options{BaseDir: dir, ValuesFiles: []string{"services/*/values.yaml"}}); err != nil {
			b.Fatal(err)
		}
	}
}
