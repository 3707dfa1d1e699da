package render

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"

	"reckon.dev/reckon/harness/util/sandbox"
)

// This file holds the code that runs in the sandbox. Templates are programs, and archives, aliases
// and imported values can expand without bound, so Helm handles them there first.

const helmSandbox = "helm"

func init() { sandbox.Serve(helmSandbox, runHelm) }

// helmPool runs jobs. A response has the output of each template, by the template's name.
type helmPool = sandbox.Pool[helmJob, map[string]string]

// helmJob is one task for the sandbox. Exactly one field is set.
type helmJob struct {
	// Archive is a packed chart. The job fails if it does not unpack within the limits.
	Archive []byte
	// Release is rendered.
	Release *release
}

// release is a chart with everything that its templates see.
type release struct {
	Name, Namespace string
	Chart           chartTree
	Cluster         clusterAPIs
	// Values are the user's values. If Prepared is set, Chart and Values are the results of
	// prepare.
	Values   map[string]any
	Prepared bool
}

// chartTree is a chart that can be serialized: chart.Chart keeps its subcharts private.
type chartTree struct {
	Metadata         *chart.Metadata
	Templates, Files []*common.File
	Values           map[string]any
	Subcharts        []chartTree
}

func treeOf(c *chart.Chart) chartTree {
	out := chartTree{Metadata: c.Metadata, Templates: c.Templates, Files: c.Files, Values: c.Values}
	for _, sub := range c.Dependencies() {
		out.Subcharts = append(out.Subcharts, treeOf(sub))
	}
	return out
}

func (t chartTree) chart() *chart.Chart {
	out := &chart.Chart{Metadata: t.Metadata, Templates: t.Templates, Files: t.Files, Values: t.Values}
	for _, sub := range t.Subcharts {
		out.AddDependency(sub.chart())
	}
	return out
}

func runHelm(job helmJob) (files map[string]string, err error) {
	if job.Release != nil {
		files, err = job.Release.render()
	} else {
		_, err = loader.LoadArchive(bytes.NewReader(job.Archive))
	}
	// A template decides what its error says, and how much.
	if err != nil && len(err.Error()) > maxErrorText {
		err = fmt.Errorf("%.*s (truncated)", maxErrorText, err)
	}
	return files, err
}

func (r *release) render() (map[string]string, error) {
	c := r.Chart.chart()
	var top common.Values
	var err error
	if !r.Prepared {
		top, err = prepare(c, r.Values, r.Name, r.Namespace, r.Cluster)
	} else if top, err = topLevel(&chart.Chart{Metadata: c.Metadata}, nil, r.Name, r.Namespace, r.Cluster); err == nil {
		top["Values"] = r.Values
	}
	if err != nil {
		return nil, err
	}
	files, err := engine.Engine{CustomTemplateFuncs: fixedFunctions()}.RenderWithContext(context.Background(), c, top)
	if outputSize(files) > maxReleaseOutput {
		return nil, fmt.Errorf("its output is larger than the limit of %d MiB", maxReleaseOutput>>20)
	}
	for name, text := range files {
		files[name] = separateDocuments(text)
	}
	return files, err
}

// separateDocuments returns the documents that Helm finds in a template's output, as a YAML stream. Unlike
// YAML, Helm also splits at a "---" that "{{-" has joined to the next line. All other lines keep their numbers.
func separateDocuments(text string) string {
	var out strings.Builder
	documents := releaseutil.SplitManifests(text)
	for i := range len(documents) {
		document := documents["manifest-"+strconv.Itoa(i)]
		gap, rest, _ := strings.Cut(text, document)
		lines := strings.Count(gap, "\n")
		if i > 0 {
			out.WriteString("---")
			lines = max(lines, 1)
		}
		out.WriteString(strings.Repeat("\n", lines) + document)
		text = rest
	}
	return out.String()
}

func outputSize(files map[string]string) (bytes int) {
	for _, text := range files {
		bytes += len(text)
	}
	return bytes
}

// prepare changes a chart as Helm does for the user's values, and returns the object that the
// templates get as ".".
func prepare(c *chart.Chart, values map[string]any, name, namespace string, cluster clusterAPIs) (common.Values, error) {
	if err := chartutil.ProcessDependencies(c, values); err != nil {
		return nil, err
	}
	return topLevel(c, values, name, namespace, cluster)
}

func topLevel(c *chart.Chart, values map[string]any, name, namespace string, cluster clusterAPIs) (common.Values, error) {
	capabilities, err := cluster.capabilities()
	if err != nil {
		return nil, err
	}
	options := common.ReleaseOptions{Name: name, Namespace: namespace, Revision: 1, IsInstall: true}
	const skipSchemas = true // Helm would fetch the schemas that they refer to
	return util.ToRenderValuesWithSchemaValidation(c, values, options, capabilities, skipSchemas)
}
