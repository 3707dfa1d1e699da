package istiodcost

import (
	"fmt"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// mega is the number of bytes in a MB.
const mega = 1e6

// Names of the time series of istiod's memory and of the number of Services that it knows.
const (
	// memoryName is the RSS of the most recently sampled replica, in MB.
	memoryName   = "memory"
	servicesName = "services"
)

func peakName(replica string) string     { return "memory.peak." + replica }
func residentName(replica string) string { return "memory.resident." + replica }
func cpuName(replica string) string      { return "cpu." + replica }
func clustersName(replica string) string { return "answers.clusters." + replica }
func liveName(occasion string) string    { return "heap.live." + occasion }

func sentName(replica, typ string) string { return fmt.Sprintf("sent.%s.%s", typ, replica) }

// sentTypes maps each xDS type to the type URL that labels istiod's metrics.
var sentTypes = map[string]string{
	"clusters":  "type.googleapis.com/envoy.config.cluster.v3.Cluster",
	"endpoints": "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
	"listeners": "type.googleapis.com/envoy.config.listener.v3.Listener",
	"routes":    "type.googleapis.com/envoy.config.route.v3.RouteConfiguration",
}

// definitions returns all series that the prediction uses.
func definitions() []series.Definition {
	var out []series.Definition
	for _, d := range series.MeshDefinitions() {
		if d.Name == series.ConnectedProxiesSeries || d.Name == series.ProxyCountSeries {
			out = append(out, d)
		}
	}
	of := func(metric string, labels ...string) *series.FromSample {
		from := &series.FromSample{MetricName: metric, Labels: map[string]string{}}
		for i := 0; i < len(labels); i += 2 {
			from.Labels[labels[i]] = labels[i+1]
		}
		return from
	}
	// inMB defines a series of sampled bytes and a derived one in MB.
	inMB := func(name, doc string, from *series.FromSample) {
		raw := name + ".bytes"
		out = append(out,
			series.Definition{Name: raw, Unit: "B", Description: doc, Sample: from},
			series.Definition{Name: name, Unit: "MB", Description: doc,
				Derive: &series.Derived{Inputs: []string{raw}, Value: func(in []float64) float64 { return in[0] / mega }}})
	}
	inMB(memoryName, "resident memory of the most recently sampled istiod replica", of(recording.ResidentMemoryMetric))
	for _, replica := range []string{first, second} {
		inMB(peakName(replica), "peak resident memory of "+replica, of(recording.PeakMemoryMetric, "replica", replica))
		inMB(residentName(replica), "resident memory of "+replica, of(recording.ResidentMemoryMetric, "replica", replica))
		out = append(out,
			series.Definition{Name: cpuName(replica), Unit: "s", Description: "CPU time that " + replica + " has used",
				Sample: of("process_cpu_seconds_total", "replica", replica)},
			series.Definition{Name: clustersName(replica), Unit: "responses",
				Description: "CDS responses that " + replica + " has sent",
				Sample:      of("pilot_xds_pushes", "replica", replica, "type", "cds")})
		for _, typ := range sentOrder {
			out = append(out, series.Definition{Name: sentName(replica, typ), Unit: "B",
				Description: "size of the " + typ + " that " + replica + " has sent",
				Sample:      of("pilot_xds_config_size_bytes_sum", "replica", replica, "type", sentTypes[typ])})
		}
	}
	for _, occasion := range []string{heapIdle, heapRamp, heapBurst} {
		inMB(liveName(occasion), "live heap after garbage collection, "+occasion, of(recording.LiveHeapMetric, "at", occasion))
	}
	return append(out, series.Definition{Name: servicesName, Unit: "services", Description: "services that " + first + " knows",
		Sample: of("pilot_services", "replica", first)})
}

// sentOrder lists the xDS types in the order in which a proxy requests them.
var sentOrder = []string{"clusters", "endpoints", "listeners", "routes"}
