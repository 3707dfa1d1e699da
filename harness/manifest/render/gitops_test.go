package render

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// cloneCase is a clone with the chart of sizedChart, and what reading it must give.
type cloneCase struct {
	files map[string]string
	// want is the result of deployedSizes, with " partial" after a Rollout that is checked in part.
	want []string
	gaps []expectedGap
}

type expectedGap struct {
	location string
	why      cause
	detail   string
}

func runCloneCases(t *testing.T, shared map[string]string, cases map[string]cloneCase) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			other := "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: other}\n"
			s := readClone(t, mergeFiles(shared, c.files, map[string]string{"other/other.yaml": other}), Options{}, ".")
			var got []string
			for _, ro := range slices.Concat(s.Objects.Rollouts, s.Objects.DuplicateRollouts) {
				text := strings.TrimSpace(fmt.Sprint(tree.MapAt(ro.Object, "spec")["replicas"], " ", ro.DeployedAs))
				if ro.PartialReason != "" {
					text += " partial"
				}
				got = append(got, text)
			}
			slices.Sort(got)
			if !slices.Equal(got, c.want) {
				t.Errorf("Rollouts %q, want %q", got, c.want)
			}
			if !slices.EqualFunc(s.Objects.Unrendered, c.gaps, func(u manifest.UnrenderedSource, want expectedGap) bool {
				return u.Location == want.location && u.Cause == want.why.text && u.Risk == want.why.risk && strings.Contains(u.Detail, want.detail)
			}) {
				t.Errorf("unrendered %q\n%v\nwant %v", gaps(s), s.Objects.Unrendered, c.gaps)
			}
		})
	}
}

const byApp = " Application argocd/web"

func TestSourceTypes(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	const patched = "resources: [web.yaml]\npatches:\n- target: {kind: Rollout}\n  patch: '- {op: replace, path: /spec/replicas, value: 2}'\n"
	source := func(fields string) files { return files{"app.yaml": app("web", "path: m\n"+fields)} }
	runCloneCases(t, files{"m/web.yaml": sizedRollout("100"), "m/kustomization.yaml": patched}, map[string]cloneCase{
		"recurse turns Kustomize off": {files: source("directory: {recurse: true}"), want: []string{"100" + byApp},
			gaps: []expectedGap{{"app.yaml:9", causeIgnoredKustomization, "m/kustomization.yaml"}}},
		"a kustomization with a kind is applied": {
			files: mergeFiles(source("directory: {recurse: true}"), files{"m/kustomization.yaml": "kind: Kustomization\n" + patched}),
			want:  []string{"100" + byApp}, gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "the sync fails"}}},
		"an excluded kustomization": {files: source("directory: {exclude: kustomization.yaml}"), want: []string{"100" + byApp, "2 m"}},
		"empty blocks select nothing": {files: source("directory: {recurse: false, jsonnet: {}}\nhelm: {valueFiles: []}"),
			want: []string{"2" + byApp}},
		"helm without a chart": {files: source("helm: {releaseName: a}"), want: []string{"2 m"},
			gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "m has no Chart.yaml"}}},
		"helm in what may be another repository": {files: mergeFiles(source("helm: {releaseName: a}"), files{".git/config": ""}),
			want: []string{"2 m"}, gaps: []expectedGap{{"app.yaml:9", causeRemoteRepository, "m has no Chart.yaml"}}},
		"two types for a remote chart": {files: files{"app.yaml": app("web", "chart: redis\nhelm: {releaseName: a}\nplugin: {}")},
			want: []string{"2 m"}, gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "helm and plugin"}}},
	})
	runCloneCases(t, sizedChart("{{ .Values.size }}"), map[string]cloneCase{
		"helm and directory": {files: files{"app.yaml": app("web", "path: web\ndirectory: {recurse: true}\nhelm: {releaseName: a}")},
			want: []string{"2 web"}, gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "directory and helm"}}},
		"a second type in an override file": {
			files: files{"app.yaml": app("web", "path: web\nhelm: {releaseName: a}"), "web/.argocd-source.yaml": "kustomize: {images: [a]}\n"},
			want:  []string{"2 web"}, gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "helm and kustomize"}}},
		"recurse turns Helm off": {files: files{"app.yaml": app("web", "path: web\ndirectory: {recurse: true}")},
			want: []string{"2 web"}, gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "web/templates/rollout.yaml as a manifest"}}},
	})
}

func TestApplicationsWithPlaceholders(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	withValues := func(text string) string { return app("web", "path: web\nhelm:\n  values: |\n    "+text) }
	unchecked := expectedGap{"web/templates/rollout.yaml:2", causeUncheckedRollout, ""}
	runCloneCases(t, sizedChart("{{ .Values.size }}"), map[string]cloneCase{
		"in values": {files: files{"app.yaml": withValues("build: {{ .BUILD }}")}, want: []string{"2 web"},
			gaps: []expectedGap{{"app.yaml:10", causeAppTemplate, "{{ .BUILD }}"}}},
		"in the path": {files: files{"app.yaml": app("web", "path: envs/${ENV}")}, want: []string{"2 web"},
			gaps: []expectedGap{{"app.yaml:8", causeAppTemplate, "${ENV}"}}},
		"in a values file's name": {files: files{"app.yaml": app("web", "path: web\nhelm: {valueFiles: [values-<env>.yaml]}")},
			want: []string{"2 web"}, gaps: []expectedGap{{"app.yaml:9", causeAppTemplate, "<env>"}}},
		"values that are broken anyway": {files: files{"app.yaml": withValues("a: '{{ .B }}'\n    b: [")},
			gaps: []expectedGap{{"app.yaml:10", causeInvalidSource, ""}, unchecked}},
		"a variable of Argo CD": {files: files{"app.yaml": app("web", "path: web\nhelm: {valueFiles: ['${ARGOCD_APP_NAME}.yaml']}")},
			gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "web/web.yaml"}, unchecked}},
		"another Application deploys it as it is": {
			files: files{"apps/app.yaml": withValues("build: {{ .BUILD }}"), "root.yaml": app("root", "path: apps")},
			want:  []string{"2 web"}, gaps: []expectedGap{{"apps/app.yaml:10", causeInvalidSource, ""}}},
		"an ApplicationSet leaves it": {files: files{"set.yaml": applicationSet("list: {elements: [name: a]}", "path: '{{nmae}}'")},
			want: []string{"2 web"}, gaps: []expectedGap{{"set.yaml:12", causeInvalidSource, "{{nmae}}"}}},
	})
}

func TestChartsThatDeployThemselves(t *testing.T) {
	t.Parallel()
	own := func(helm string) map[string]string {
		return map[string]string{"web/templates/app.yaml": app("web", "path: web\nhelm: "+helm)}
	}
	runCloneCases(t, sizedChart("{{ .Values.size }}"), map[string]cloneCase{
		"its Application replaces the defaults": {files: own("{valuesObject: {size: 4}}"), want: []string{"4" + byApp}},
		"an invalid Application does not": {files: own("{valueFiles: [gone.yaml]}"), want: []string{"2 web"},
			gaps: []expectedGap{{"web/templates/app.yaml:9", causeInvalidSource, "gone.yaml"}}},
	})
}

func TestApplicationsAreLocatedInTheirTemplates(t *testing.T) {
	t.Parallel()
	files := mergeFiles(sizedChart("{{ .Values.size }}"), map[string]string{
		"root/Chart.yaml": chartNamed("root"), "root.yaml": app("root", "path: root"),
		"root/templates/controller.yaml": "{{- if true }}\n" + app("rollouts", "chart: argo-rollouts\ntargetRevision: 2.39.0") + "{{- end }}\n",
		"root/templates/set.yaml":        applicationSet("list: {elements: [name: a]}", "chart: redis"),
		"root/templates/web.yaml":        app("web", "path: web\nhelm:\n  valuesObject:\n    size: 5"),
	})
	files["root/templates/set.yaml"] = strings.ReplaceAll(files["root/templates/set.yaml"], "{{name}}", "a")
	s := readClone(t, files, Options{}, ".")
	want := []string{"root/templates/controller.yaml:9: " + causeAddOn.text, "root/templates/set.yaml:12: " + causeRemoteChart.text}
	if got := gaps(s); !slices.Equal(got, want) {
		t.Errorf("unrendered %q, want %q", got, want)
	}
	if want := []ControllerPin{{Version: "v1.8.0", Location: "root/templates/controller.yaml:10"}}; !slices.Equal(s.ControllerPins, want) {
		t.Errorf("pins %+v, want %+v", s.ControllerPins, want)
	}
	if got := s.FieldOrigin(s.Objects.Rollouts[0], "spec.replicas"); got.File != "root/templates/web.yaml" || got.Line != 11 {
		t.Errorf("spec.replicas comes from %+v", got)
	}
}

func TestEncryptedValues(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	const text, number = "ENC[AES256_GCM,data:AA==,type:str]", "ENC[AES256_GCM,data:AA==,type:int]"
	const sops = "sops:\n  mac: " + text + "\n"
	using := func(entry string) files {
		return files{"app.yaml": app("web", "path: web\nhelm: {valueFiles: ['"+entry+"']}")}
	}
	opaque := func(detail string) []expectedGap { return []expectedGap{{"app.yaml", causeEncryptedValues, detail}} }
	inPart := []expectedGap{{"web/s.yaml", causeEncryptedValues, "web/s.yaml"}}
	cases := map[string]cloneCase{
		"a required password": {
			files: mergeFiles(using("secrets://s.yaml"), files{"web/templates/s.yaml": `# {{ required "set it" .Values.password | b64enc }}`}),
			want:  []string{"7" + byApp + " partial"}, gaps: inPart},
		"a required number": {
			files: mergeFiles(using("secrets://s.yaml"), files{"web/templates/s.yaml": `# {{ required "set it" .Values.pin }}`}),
			gaps:  []expectedGap{{"web/templates/s.yaml:1", causeNeedsEncrypted, "set it"}}},
		"a broken template still fails": {
			files: mergeFiles(using("secrets://s.yaml"), files{"web/templates/s.yaml": `{{ if }}`}),
			gaps:  []expectedGap{{"web/templates/s.yaml:1", causeRolloutFailed, ""}}},
		"an encrypted replica count": {
			files: mergeFiles(using("secrets://s.yaml"), files{"web/s.yaml": "web:\n  replicaCount: " + number + "\n" + sops}),
			gaps:  []expectedGap{{"web/Chart.yaml", causeNeedsEncrypted, "web.replicaCount in web/s.yaml"}}},
		"nothing is encrypted": {files: mergeFiles(using("secrets://s.yaml"), files{"web/s.yaml": "size: 7"}), want: []string{"7" + byApp}},
		"a damaged file": {files: mergeFiles(using("secrets://s.yaml"), files{"web/s.yaml": "a:\n\tb: " + text}),
			gaps: []expectedGap{{"app.yaml:9", causeInvalidSource, "web/s.yaml"}, {"web/templates/rollout.yaml:2", causeUncheckedRollout, ""}}},
		"a file that is encrypted as a whole": {files: mergeFiles(using("secrets://s.yaml"), files{"web/s.yaml": "\x00GITCRYPT\x00\x01"}),
			want: []string{"2" + byApp + " partial"}, gaps: opaque("as a whole")},
		"an optional file":     {files: using("secrets://?gone.yaml"), want: []string{"2" + byApp}},
		"a missing file":       {files: using("secrets://gone.yaml"), want: []string{"2" + byApp + " partial"}, gaps: opaque("not in the repository")},
		"a file on the server": {files: using("secrets:///mnt/s.yaml"), want: []string{"2" + byApp + " partial"}, gaps: opaque("helm-secrets")},
		"a file parameter": {
			files: files{"app.yaml": app("web", "path: web\nhelm: {fileParameters: [{name: key, path: 'secrets+literal://vals!ref+vault://a'}]}")},
			want:  []string{"2" + byApp + " partial"}, gaps: opaque("value of key")},
		"a HelmRelease": {
			files: files{"r.yaml": fluxObject("helm", "HelmRelease", "web",
				"chart: {spec: {chart: web, "+fromGit+", valuesFiles: [web/s.yaml]}}")},
			want: []string{"7 HelmRelease flux/web partial"}, gaps: inPart},
	}
	for _, entry := range []string{"s.yaml", "secrets://s.yaml", "secret://s.yaml", "sops://../web/s.yaml", "secrets://?sops!s.yaml",
		"secrets+gpg-import:///keys/key.asc?s.yaml", "secrets+age-import://?/keys/key.txt?s.yaml",
		"secrets+gpg-import-kubernetes://argocd/keys#key.asc?s.yaml", "secrets+age-import-kubernetes://keys#key.txt?s.yaml"} {
		cases[entry] = cloneCase{files: using(entry), want: []string{"7" + byApp + " partial"}, gaps: inPart}
	}
	runCloneCases(t, mergeFiles(sizedChart("{{ .Values.size }}"),
		files{"web/s.yaml": "size: 7\npassword: " + text + "\npin: " + number + "\n" + sops}), cases)
}

func TestFluxVariables(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	const label = " Kustomization flux/apps"
	deploy := func(replicas, postBuild string, more ...string) files {
		return files{"k.yaml": kustomizationObject("apps", "path: apps\npostBuild: "+postBuild) + strings.Join(more, ""),
			"apps/web.yaml": sizedRollout(replicas)}
	}
	controller := func(tag, args string) string {
		return "---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: kustomize-controller}\n" +
			"spec: {template: {spec: {containers: [{image: 'fluxcd/kustomize-controller:" + tag + "', args: ['" + args + "']}]}}}\n"
	}
	const operator = "---\napiVersion: fluxcd.controlplane.io/v1\nkind: FluxInstance\nmetadata: {name: flux}\nspec: {distribution: {version: 2.7.x}}\n"
	const misspelled = "{substitute: {REPLICA: '100'}}"
	dashboard := files{"apps/board.yaml": dataObject("ConfigMap", "board", "data: {a: '${source}'}")}
	empty := []string{"<nil>" + label}
	refused := []string{empty[0] + " partial"}
	fails := []expectedGap{{"k.yaml:8", causeUndefinedVariable, `${REPLICAS} in Rollout web (did you mean "REPLICA"?)`}}
	noted := []expectedGap{{"k.yaml:8", causeEmptiedVariable, "${"}}
	overlay := func(replicas string) files {
		return files{"apps/kustomization.yaml": "resources: [web.yaml]\n", "apps/web.yaml": sizedRollout(replicas)}
	}
	runCloneCases(t, nil, map[string]cloneCase{
		"undefined":            {files: deploy("${REPLICAS}", misspelled), want: refused, gaps: fails},
		"an old controller":    {files: deploy("${REPLICAS}", misspelled, controller("v1.8.5", "")), want: empty, gaps: noted},
		"an old Flux instance": {files: deploy("${REPLICAS}", misspelled, operator), want: empty, gaps: noted},
		"the feature gate is on": {want: refused, gaps: fails,
			files: deploy("${REPLICAS}", misspelled, controller("v1.8.5", "--feature-gates=StrictPostBuildSubstitutions=true"))},
		"the feature gate is off": {want: empty, gaps: noted,
			files: deploy("${REPLICAS}", misspelled, controller("v1.10.0", "--feature-gates=StrictPostBuildSubstitutions=false"))},
		"in a dashboard": {files: mergeFiles(deploy("3", misspelled), dashboard), want: []string{"3" + label}, gaps: noted},
		"in a dashboard with a strict controller": {files: mergeFiles(deploy("3", misspelled, controller("v1.9.0", "")), dashboard),
			want: []string{"3" + label + " partial"}, gaps: []expectedGap{{"k.yaml:8", causeUndefinedVariable, "${source} in ConfigMap flux/board"}}},
		"an optional source may define it": {files: deploy("${REPLICAS}", "{substituteFrom: [{kind: ConfigMap, name: a, optional: true}]}"),
			gaps: []expectedGap{{"k.yaml:8", causeFluxVariables, "ConfigMap a"}}},
		"always":            {files: deploy("${REPLICAS:=100}", "{substituteStrategy: Always}"), want: []string{"100" + label}},
		"without variables": {files: deploy("${REPLICAS:=100}", "{}"), want: []string{"${REPLICAS:=100}" + label}},
		"the source of the Flux Operator": {want: []string{"2" + label}, files: mergeFiles(overlay("${size:=2}"), files{
			"k.yaml": fluxObject("kustomize", "Kustomization", "apps",
				"path: apps\nsourceRef: {kind: OCIRepository, name: flux-system}\npostBuild: {substitute: {a: b}}")})},
		"an overlay alone": {files: overlay("${size:=2}"), want: []string{"2 apps partial"},
			gaps: []expectedGap{{"apps/kustomization.yaml:1", causeFluxUnsubstituted, "defaults"}}},
		"an overlay alone without a default": {files: overlay("${size}"),
			gaps: []expectedGap{{"apps/kustomization.yaml:1", causeFluxUnsubstituted, "Rollout web not checked"}}},
	})
}

func TestFluxTargetPaths(t *testing.T) {
	t.Parallel()
	const label = " HelmRelease flux/web"
	release := func(template, values string, entries ...string) map[string]string {
		from := "valuesFrom:\n- {kind: ConfigMap, name: c, " + strings.Join(entries, "}\n- {kind: ConfigMap, name: c, ") + "}"
		return mergeFiles(sizedChart("{{ "+template+" }}"), map[string]string{
			"r.yaml": fluxObject("helm", "HelmRelease", "web", "chart: {spec: {chart: web, "+fromGit+"}}\nvalues: "+values+"\n"+from) +
				dataObject("ConfigMap", "c", `data: {eight: '8', file: 'size: 5', nested: 'a: {b: 1}', list: '"a,b\c"'}`)})
	}
	const top, nested = "valuesKey: eight, targetPath: size", "valuesKey: eight, targetPath: a.size"
	overridden := func(line string) []expectedGap {
		return []expectedGap{{"r.yaml:" + line, causeOverriddenTarget, "size"}}
	}
	runCloneCases(t, nil, map[string]cloneCase{
		"alone":                    {files: release(".Values.size", "{}", top), want: []string{"8" + label}},
		"a top-level inline value": {files: release(".Values.size", "{size: 6}", top), want: []string{"6" + label}, gaps: overridden("9")},
		"a later file":             {files: release(".Values.size", "{}", top, "valuesKey: file"), want: []string{"5" + label}, gaps: overridden("9")},
		"a nested inline value":    {files: release(".Values.a.size", "{a: {size: 6}}", nested), want: []string{"8" + label}},
		"a nested inline value in a map that a file also has": {files: release(".Values.a.size", "{a: {size: 6}}", "valuesKey: nested", nested),
			want: []string{"6" + label}, gaps: overridden("10")},
		"a literal": {files: release(`len (index .Values "a.b")`, "{}", `valuesKey: list, targetPath: 'a\.b', literal: true`),
			want: []string{"7" + label}},
	})
}

func TestVersionBehindDigest(t *testing.T) {
	t.Parallel()
	const digest = "images: [{name: quay.example/argo-rollouts, digest: 'sha256:00'}]\n"
	controller := func(labels, image string) string {
		return "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: c, labels: {" + labels + "}}\n" +
			"spec: {template: {spec: {containers: [{name: c, image: 'quay.example/argo-rollouts" + image + "'}]}}}\n"
	}
	entry := ControllerPin{Location: "c/kustomization.yaml:2", HasDigest: true}
	for name, c := range map[string]struct {
		files map[string]string
		want  []ControllerPin
	}{
		"the tag of the base": {map[string]string{"c/kustomization.yaml": "resources: [c.yaml]\n" + digest, "c/c.yaml": controller("", ":v1.9.1")},
			[]ControllerPin{entry, {Version: "v1.9.1", Location: "c/c.yaml:4", HasDigest: true}}},
		"a remote base": {map[string]string{"c/kustomization.yaml": "resources: ['https://git.example.com/argoproj/argo-rollouts/v1.7.2/install.yaml']\n" + digest},
			[]ControllerPin{entry, {Version: "v1.7.2", Location: "c/kustomization.yaml:1", HasDigest: true}}},
		"a label": {map[string]string{"c.yaml": controller("app.kubernetes.io/version: v1.8.3", "@sha256:00")},
			[]ControllerPin{{Version: "v1.8.3", Location: "c.yaml:4", HasDigest: true}}},
		"only a digest": {map[string]string{"c.yaml": controller("", ":latest@sha256:00")}, []ControllerPin{{Location: "c.yaml:4", HasDigest: true}}},
	} {
		got := readClone(t, mergeFiles(c.files, map[string]string{"web.yaml": plain("web")}), Options{}, ".").ControllerPins
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: pins %+v, want %+v", name, got, c.want)
		}
	}
}
