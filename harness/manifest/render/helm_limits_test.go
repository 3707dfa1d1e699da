package render

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"reckon.dev/reckon/harness/util/testutil/tier"
)

// A chart that passes a limit is reported, and everything else is still rendered.
func TestChartLimits(t *testing.T) {
	t.Parallel()
	const (
		cpu    = "limit of 300ms of CPU time; --render-timeout raises it"
		memory = "limit of 512 MiB of memory"
	)
	doubling := func(start, function string) string {
		return "{{ $s := " + start + " }}{{ range until 40 }}{{ $s = " + function + " $s $s }}{{ end }}"
	}
	for name, c := range map[string]struct {
		template string
		files    map[string]string
		want     string
	}{
		"nested loops": {template: `{{ range until 100000 }}{{ range until 100000 }}{{ end }}{{ end }}`, want: cpu},
		"loop in tpl":  {template: `{{ tpl "{{ range 1000000000000 }}{{ end }}" . }}`, want: cpu},
		"tpl that calls itself": {template: `{{ tpl .Values.a . }}`,
			files: map[string]string{"values.yaml": `a: "{{ tpl .Values.a . }}"`}, want: cpu},
		"copy of cyclic values":     {template: `{{ $_ := set .Values "all" .Values }}{{ deepCopy .Values }}`, want: cpu},
		"doubling list":             {template: doubling("list 1", "concat"), want: cpu},
		"doubling text":             {template: doubling(`"xxxxxxxx"`, "cat"), want: memory},
		"long sequence":             {template: `{{ seq 2000000000 }}`, want: memory},
		"one large allocation":      {template: `{{ repeat 2000000000 "x" }}`, want: memory},
		"endless output":            {template: `{{ $s := repeat 10000000 "x" }}{{ range until 900 }}{{ $s }}{{ end }}`, want: memory},
		"large output":              {template: `{{ repeat 40000000 "x" }}`, want: "output is larger than the limit of 32 MiB"},
		"cyclic dict":               {template: `{{ $d := dict }}{{ $_ := set $d "a" $d }}{{ $d }}`, want: "limit of 64 MiB of stack"},
		"long error":                {template: `{{ fail (repeat 1000000 "x") }}`, files: map[string]string{"values-prod.yaml": "{}"}, want: "x (truncated)"},
		"include that calls itself": {template: `{{ define "a" }}{{ include "a" . }}{{ end }}{{ include "a" . }}`, want: "x.yaml"},
		"nested brackets":           {template: "kind: Deployment\nspec: " + strings.Repeat("[", 100_000), want: "x.yaml"},
		"nested YAML aliases": {files: map[string]string{"values.yaml": "a: &a [x, x, x, x, x, x, x, x, x]\n" + aliases("abcdefghij")},
			want: "excessive aliasing"},
		"large values": {files: map[string]string{"values.yaml": strings.Repeat("#", maxValuesSize+1)}, want: "limit of 8 MiB"},
		"Applications that multiply": {
			template: `{{ range until 2 }}{{ "---\n" }}` + app(`"{{ $.Release.Name }}{{ . }}"`, "path: bad") + "\n{{ end }}",
			want:     "2000 of its releases create Applications",
		},
		"nested archives": {files: map[string]string{"charts/sub.tgz": nestedArchives(t, 80)}, want: memory},
	} {
		t.Run(name, func(t *testing.T) { // not in parallel, to keep the test's memory small
			tier.SkipUnlessSampled(t)
			files := mergeFiles(base, map[string]string{"bad/Chart.yaml": chartNamed("bad"), "bad/templates/x.yaml": c.template,
				"bad/templates/_web.tpl": "kind: Deployment\n"})
			for name, text := range c.files {
				files["bad/"+name] = text
			}
			o := Options{BaseDir: write(t, files), RenderCPULimit: time.Hour}
			if c.want == cpu {
				o.RenderCPULimit = 300 * time.Millisecond
			}
			s, err := Read(t.Context(), []string{"."}, o)
			if err != nil {
				t.Fatal(err)
			}
			if got := broken(s); len(got) == 0 || !strings.HasPrefix(got[0], "bad/") ||
				!strings.Contains(got[0], c.want) || strings.Contains(got[0], "\n") {
				t.Errorf("problems %q, want %s", got, c.want)
			}
			if got := names(s.Objects); len(got) != 1 {
				t.Errorf("Rollouts %q, want that of the other chart", got)
			}
		})
	}
}

func chartNamed(name string) string { return "apiVersion: v2\nname: " + name + "\nversion: 1.0.0\n" }

// nestedArchives returns a small chart archive with n archives in it, each 20 MiB when unpacked.
func nestedArchives(t *testing.T, n int) string {
	t.Helper()
	pack := func(files map[string]string) string {
		var out strings.Builder
		zipped := gzip.NewWriter(&out)
		packed := tar.NewWriter(zipped)
		for name, text := range mergeFiles(files, map[string]string{"Chart.yaml": chartNamed("sub")}) {
			if err := packed.WriteHeader(&tar.Header{Name: "sub/" + name, Size: int64(len(text))}); err != nil {
				t.Fatal(err)
			}
			if _, err := io.WriteString(packed, text); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(packed.Close(), zipped.Close()); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	inner, files := pack(map[string]string{"data": strings.Repeat("x", 20<<20)}), map[string]string{}
	for i := range n {
		files[fmt.Sprintf("charts/%d.tgz", i)] = inner
	}
	return pack(files)
}

// Two links to the next chart at each level would expand to 2^30 subcharts.
func TestLinkedSubchartsDoNotMultiply(t *testing.T) {
	t.Parallel()
	files := map[string]string{"x.yaml": plain("till")}
	for i := range 31 {
		files[fmt.Sprintf("c%d/Chart.yaml", i)], files[fmt.Sprintf("c%d/charts/_", i)] = chartNamed("c"), ""
	}
	dir := write(t, files)
	for i := range 60 {
		if err := os.Symlink(fmt.Sprintf("../../c%d", i/2+1), filepath.Join(dir, fmt.Sprintf("c%d/charts/%d", i/2, i))); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Read(t.Context(), []string{"c0", "x.yaml"}, Options{BaseDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if got := broken(s); len(got) != 1 || !strings.Contains(got[0], "limit of 1000 subcharts") {
		t.Errorf("problems %q", got)
	}
}

func TestUsageOfAllReleasesIsLimited(t *testing.T) {
	t.Parallel()
	for want, add := range map[string]func(*usage){
		"2m0s of CPU time": func(u *usage) { _ = u.addCall(time.Minute, time.Second, nil) },
		"512 MiB":          func(u *usage) { u.addOutput(maxChartOutput/2, 0, false) },
		"250000 objects":   func(u *usage) { u.addOutput(0, maxChartObjects/2, false) },
	} {
		var u usage
		add(&u)
		add(&u)
		if err := u.err(); err != nil {
			t.Errorf("at the limit: %v", err)
		}
		add(&u)
		if u.err() == nil || !strings.Contains(u.err().Error(), want) {
			t.Errorf("above the limit: got %v, want %s", u.err(), want)
		}
	}
}

// aliases returns YAML lists, each with nine aliases of the previous one.
func aliases(names string) string {
	var out strings.Builder
	for i := 1; i < len(names); i++ {
		out.WriteString(names[i:i+1] + ": &" + names[i:i+1] + " [" + strings.TrimSuffix(strings.Repeat("*"+names[i-1:i]+", ", 9), ", ") +
			"]\n")
	}
	return out.String()
}

// A chart that exceeds a limit is not rendered again for each of its services.
func TestChartOverALimitIsNotRenderedAgain(t *testing.T) {
	t.Parallel()
	files := mergeFiles(shop(), map[string]string{"base/templates/x.yaml": "{{ range until 100000 }}{{ range until 100000 }}{{ end }}{{ end }}",
		"x/x.yaml": plain("till")})
	s, err := Read(t.Context(), []string{"base", "x"},
		Options{BaseDir: write(t, files), ValuesFiles: []string{"services/*/values.yaml"}, RenderCPULimit: 300 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	want := ": it needs more than the limit of 300ms of CPU time"
	if got := broken(s); len(got) != 310 ||
		!strings.HasPrefix(got[0], "base/Chart.yaml: chart base with services/s000/values.yaml") ||
		!strings.Contains(got[0], want) {
		t.Errorf("problems %q", got)
	}
}

// A directory that links to itself is read once, and a named pipe does not block.
func TestLinksAndPipesInAChart(t *testing.T) {
	t.Parallel()
	dir := write(t, base)
	if err := errors.Join(
		os.Symlink("..", filepath.Join(dir, "base/templates/a")), os.Symlink("..", filepath.Join(dir, "base/templates/b")),
		syscall.Mkfifo(filepath.Join(dir, "base/notes"), 0o600), syscall.Mkfifo(filepath.Join(dir, "values"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	s, err := Read(t.Context(), []string{"base"}, Options{BaseDir: dir})
	if err != nil || len(s.Objects.Rollouts) != 1 {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err := Read(t.Context(), []string{"base"}, Options{BaseDir: dir, ValuesFiles: []string{"values"}}); err == nil ||
		!strings.Contains(err.Error(), "values file values: not a regular file") {
		t.Error(err)
	}
}

func TestAnInterruptEndsTheReading(t *testing.T) {
	t.Parallel()
	dir := write(t, shop())
	ctx, cancel := context.WithCancelCause(t.Context())
	interrupted := errors.New("interrupted")
	cancel(interrupted)
	if _, err := Read(ctx, []string{"base"}, Options{BaseDir: dir, ValuesFiles: []string{"services/*/values.yaml"}}); !errors.Is(err,
		interrupted) {
		t.Error(err)
	}
}
