package render

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	chart "helm.sh/helm/v4/pkg/chart/v2"

	"reckon.dev/reckon/harness/util/sandbox"
)

// Limits of charts and their output. docs/limits.md lists them.
const (
	maxChartSize  = 100 << 20 // with its subcharts, unpacked; Helm's limit for an archive
	maxChartFiles = 10_000    // a chart at the top of a repository contains the whole repository
	maxSubcharts  = 1000      // at all levels together
	maxChartsSize = 512 << 20 // of all charts together
	maxValuesSize = 8 << 20   // the YAML parser needs up to 100 times a text's size

	maxReleaseOutput = 32 << 20
	maxErrorText     = 2000

	// These limits apply to all releases of one chart together. A chart that generates Argo CD
	// Applications can create any number of releases.
	maxChartOutput  = 512 << 20
	maxChartObjects = 250_000
	maxChartCPU     = 120 // times the limit of one release
	// maxParentReleases limits how many releases of one chart may generate Argo CD Applications.
	maxParentReleases = 2000
)

// The CPU time of one release is limited to a base amount, and more for a large chart.
const (
	baseTimeout   = 5 * time.Second
	timeoutPerMiB = 10 * time.Second // of templates
	maxTimeout    = time.Minute
)

func defaultTimeout(c *chart.Chart) time.Duration {
	extra := time.Duration(templateSize(c)) * timeoutPerMiB >> 20
	return min(baseTimeout+extra, maxTimeout).Round(time.Second)
}

func templateSize(c *chart.Chart) (bytes int) {
	for _, f := range allTemplates(c) {
		bytes += len(f.Data)
	}
	return bytes
}

// chartSize returns the size of a chart with its subcharts, and the number of subcharts.
func chartSize(c *chart.Chart) (bytes, subs int) {
	for _, f := range c.Raw {
		if !strings.HasPrefix(f.Name, subcharts+"/") { // an archive's subcharts are counted below
			bytes += len(f.Data)
		}
	}
	for _, sub := range c.Dependencies() {
		b, s := chartSize(sub)
		bytes, subs = bytes+b, subs+s+1
	}
	return bytes, subs
}

func checkChartSize(c *chart.Chart) error {
	switch bytes, subs := chartSize(c); {
	case bytes > maxChartSize:
		return fmt.Errorf("with its subcharts it is larger than the limit of %d MiB", maxChartSize>>20)
	case subs > maxSubcharts:
		return fmt.Errorf("it has more than the limit of %d subcharts", maxSubcharts)
	}
	return nil
}

// usage is what the releases of one chart have consumed. Once a chart has passed a limit, it is
// not rendered again: each of its releases would probably run into the same limit.
type usage struct {
	mu             sync.Mutex
	cpu            time.Duration
	bytes, objects int
	calls, parents int
	exceeded       error
}

// err returns an error if the chart's releases have exceeded a resource limit.
func (u *usage) err() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.exceeded
}

// addCall adds the CPU time of one Helm rendering to the chart's total. It returns the rendering's
// error, with a hint about --render-timeout if that would help.
func (u *usage) addCall(cpu, timeout time.Duration, err error) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.calls++
	if limit, ok := errors.AsType[*sandbox.LimitError](err); ok {
		if limit.CPUTimeExceeded {
			err = withTimeoutHint(err)
		}
		u.exceeded = err
		return err
	}
	u.cpu += cpu
	if u.cpu/maxChartCPU > timeout {
		u.exceeded = withTimeoutHint(fmt.Errorf("its releases need more than the limit of %s of CPU time", maxChartCPU*timeout))
	}
	return err
}

// addOutput adds the size of one rendered release to the chart's totals and checks them against the
// limits.
func (u *usage) addOutput(bytes, objects int, hasApplications bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.bytes, u.objects = u.bytes+bytes, u.objects+objects
	if hasApplications {
		u.parents++
	}
	if u.parents > maxParentReleases {
		u.exceeded = fmt.Errorf("more than the limit of %d of its releases create Applications", maxParentReleases)
	}
	if u.bytes > maxChartOutput || u.objects > maxChartObjects {
		u.exceeded = fmt.Errorf("the output of its releases exceeds the limit of %d MiB or %d objects", maxChartOutput>>20, maxChartObjects)
	}
}

// withTimeoutHint adds the remedy to the error for an exceeded CPU time limit.
func withTimeoutHint(err error) error { return fmt.Errorf("%w; --render-timeout raises it", err) }
