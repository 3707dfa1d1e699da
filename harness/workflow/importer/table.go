package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// table holds each pod's connection count, by Unix time in milliseconds.
type table map[int64]map[string]int

// maxConnections is more than any istiod serves. A larger value must be a byte count or a counter.
const maxConnections = 100_000

// seriesID identifies one time series of istiod's pilot_xds metric, which has a series for each
// istiod pod and proxy version.
type seriesID struct{ pod, version string }

// tableBuilder collects the values of one file.
type tableBuilder struct {
	table table
	// filled holds the Unix times, in milliseconds, at which each series already has a value.
	filled map[seriesID]map[int64]bool
	// ignored are the columns or series whose names show that they are not pods.
	ignored []string
	// ambiguous describes the first value like "1.000", which could mean one or one thousand.
	ambiguous string
	// pointMayGroup is true if "." may be a thousands separator in this file, because the file
	// separates cells with semicolons or has other values without a decimal point.
	pointMayGroup bool
}

// pointedThousands matches a number that may have a point as its thousands separator.
var pointedThousands = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3}$`)

// ignore remembers a column or series that is left out.
func (b *tableBuilder) ignore(name string) {
	if !slices.Contains(b.ignored, name) {
		b.ignored = append(b.ignored, name)
	}
}

// put parses a connection count and adds it to the pod's total at the given time. An empty value is
// a missing sample, not 0.
func (b *tableBuilder) put(at int64, id seriesID, text string) error {
	text = strings.TrimSpace(text)
	if text == "" || text == "NaN" || text == "null" || text == "undefined" {
		return nil
	}
	if !strings.Contains(text, ".") {
		b.pointMayGroup = true
	} else if b.ambiguous == "" && pointedThousands.MatchString(text) {
		b.ambiguous = fmt.Sprintf("%q of %s", text, id.pod)
	}
	if b.ambiguous != "" && b.pointMayGroup {
		return fmt.Errorf("%s is ambiguous, because the point may separate thousands: export plain numbers such as 1000, from Grafana without \"Formatted data\"",
			b.ambiguous)
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || n < 0 || n > maxConnections || n != math.Trunc(n) {
		return fmt.Errorf("%q in series %q is not a connection count; export sum by (pod) (pilot_xds), "+
			"in Grafana without \"Formatted data\"",
			text, id.pod)
	}
	if b.filled[id][at] {
		return fmt.Errorf("pod %q has two values for the same time, expected one series for each pod: query sum by (pod) (pilot_xds) on a single Prometheus replica", id.pod)
	}
	if b.filled[id] == nil {
		b.filled[id] = map[int64]bool{}
	}
	if b.table[at] == nil {
		b.table[at] = map[string]int{}
	}
	b.filled[id][at] = true
	b.table[at][id.pod] += int(n)
	return nil
}

// readConnectionTable reads Prometheus JSON or CSV. The notes report what was left out or looks suspicious.
func readConnectionTable(f File) (t table, notes []string, err error) {
	b := &tableBuilder{table: table{}, filled: map[seriesID]map[int64]bool{}}
	if text := bytes.TrimSpace(f.Text); jsonStart.Match(text) {
		if err := b.readMatrix(text); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", f.Name, err)
		}
	} else if err := b.readCSV(f); err != nil {
		return nil, nil, err
	}
	if len(b.table) == 0 && len(b.ignored) > 0 {
		return nil, nil, fmt.Errorf("%s: %q is not a pod, expected one series for each pod: sum by (pod) (pilot_xds)", f.Name, b.ignored[0])
	}
	for _, name := range b.ignored {
		notes = append(notes, fmt.Sprintf("%s: %q is not a pod name, so its values are left out", f.Name, name))
	}
	return b.table, notes, nil
}

// podLabels lists the labels that can name a pod, in order of preference.
var podLabels = []string{"pod", "pod_name", "kubernetes_pod_name", "instance"}

// readMatrix reads the JSON response to a Prometheus range query. It accepts the whole response,
// its "data" object, or the "result" array that promtool prints.
func (b *tableBuilder) readMatrix(text []byte) error {
	type data struct {
		Result []struct {
			Metric map[string]string
			Values [][2]any
		}
	}
	var response struct {
		Error    string
		Warnings []string
		Data     data
		data
	}
	var into any = &response
	if text[0] == '[' {
		into = &response.Result
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("expected a response of Prometheus's /api/v1/query_range: %w", err)
	}
	if response.Error != "" {
		return fmt.Errorf("the Prometheus query failed: %s", response.Error)
	}
	if len(response.Warnings) > 0 {
		return fmt.Errorf("the Prometheus response has a warning and may be missing pods (%s); run the query again", response.Warnings[0])
	}
	result := append(response.Data.Result, response.Result...)
	if len(result) == 0 {
		return errors.New("the file has no series, expected the response of /api/v1/query_range to sum by (pod) (pilot_xds)")
	}
	for i, s := range result {
		pod := ""
		for _, label := range podLabels {
			pod = cmp.Or(pod, s.Metric[label])
		}
		if pod == "" || s.Values == nil || cmp.Or(s.Metric["__name__"], "pilot_xds") != "pilot_xds" {
			return fmt.Errorf("series %d is not the connection count of a pod over time; "+
				"export a range query of sum by (pod) (pilot_xds)", i+1)
		}
		if aggregateName.MatchString(pod) {
			b.ignore(pod)
			continue
		}
		for _, v := range s.Values {
			seconds, ok := v[0].(float64)
			if !ok {
				return fmt.Errorf("%s: %v is not a valid time; expected Unix seconds", pod, v[0])
			}
			if err := b.put(int64(math.Round(seconds*1000)), seriesID{pod, s.Metric["version"]}, fmt.Sprint(v[1])); err != nil {
				return fmt.Errorf("series %d (%s): %w", i+1, pod, err)
			}
		}
	}
	return nil
}

// These patterns extract Prometheus labels from a CSV column name. Grafana uses the label set as
// the name if the query has no legend.
var (
	podLabel     = regexp.MustCompile(`\b(?:pod|pod_name|kubernetes_pod_name)="([^"]+)"`)
	versionLabel = regexp.MustCompile(`\bversion="([^"]+)"`)
)

func parseSeriesName(name string) seriesID {
	id := seriesID{pod: strings.Trim(name, ` "`)}
	if pod := podLabel.FindStringSubmatch(name); pod != nil {
		id.pod = pod[1]
		if version := versionLabel.FindStringSubmatch(name); version != nil {
			id.version = version[1]
		}
	}
	return id
}

// readCSV reads Grafana's export of series joined by time.
func (b *tableBuilder) readCSV(f File) error {
	h, ok := findGaugeHeader(f.Text)
	if !ok {
		return fmt.Errorf("%s: expected JSON, or CSV with a header row and a time column; the file starts with %s", f.Name, f.firstLine())
	}
	b.pointMayGroup = h.separator == ';'
	ids, isAggregate := make([]seriesID, len(h.names)), make([]bool, len(h.names))
	for i, name := range h.names {
		ids[i] = parseSeriesName(name)
		isAggregate[i] = aggregateName.MatchString(ids[i].pod)
	}
	timeAt := -1
	return h.eachRow(f, func(row []string) error {
		if len(row) != len(ids) {
			return fmt.Errorf("the row has %d columns, expected %d as in the header on line %d", len(row), len(ids), h.line)
		}
		if timeAt < 0 {
			timeAt = max(0, findTimeColumn(h.names, row))
		}
		at, err := parseUnixMillis(row[timeAt])
		if err == nil && b.table[at] != nil {
			return fmt.Errorf("time %s appears twice; expected one row per time and one column per pod", row[timeAt])
		}
		for i, cell := range row {
			switch {
			case err != nil || i == timeAt || cell == "":
			case isAggregate[i]:
				b.ignore(ids[i].pod)
			default:
				err = b.put(at, ids[i], cell)
			}
		}
		return err
	})
}

// parseUnixMillis parses a numeric or formatted time as Unix milliseconds. The time zone is irrelevant,
// because only differences are used.
func parseUnixMillis(text string) (int64, error) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		if n < 1e11 { // seconds; as milliseconds it would be before 1974
			n *= 1000
		}
		return n, nil
	}
	for _, layout := range []string{time.DateTime, time.RFC3339, "2006-01-02T15:04:05", "2006/01/02 15:04:05"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UnixMilli(), nil
		}
	}
	return 0, fmt.Errorf("%q is not a valid time; expected Unix milliseconds, or a time such as 2026-03-01 14:05:15", text)
}
