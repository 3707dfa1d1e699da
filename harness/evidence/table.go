package evidence

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A table has the connections of each pod, by Unix time in milliseconds.
type table map[int64]map[string]int

// mostConnections is beyond any istiod: such numbers are bytes, or a counter's.
const mostConnections = 100_000

// put adds a value: pilot_xds has a series for each version of the proxies. No sample is not 0.
func (t table) put(at int64, pod, text string) error {
	if text = strings.TrimSpace(text); text == "" || text == "NaN" || text == "null" || text == "undefined" {
		return nil
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || n < 0 || n > mostConnections || n != math.Trunc(n) {
		return fmt.Errorf("%q is no number of connections: expected sum by (pod) (pilot_xds), from Grafana without \"Formatted data\"", text)
	}
	if t[at] == nil {
		t[at] = map[string]int{}
	}
	t[at][pod] += int(n)
	return nil
}

// tableOf reads either shape.
func tableOf(f File) (table, error) {
	if text := bytes.TrimSpace(f.Text); bytes.HasPrefix(text, []byte("{")) || bytes.HasPrefix(text, []byte("[")) {
		t, err := readMatrix(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		return t, nil
	}
	return readCSV(f)
}

// podLabels name a pod, the best first.
var podLabels = []string{"pod", "pod_name", "kubernetes_pod_name", "instance"}

// readMatrix reads the answer to a range query, or its result alone as promtool prints it.
func readMatrix(text []byte) (table, error) {
	var answer struct {
		Error    string
		Warnings []string
		Data     struct {
			Result []struct {
				Metric map[string]string
				Values [][2]any
			}
		}
	}
	var into any = &answer
	if text[0] == '[' {
		into = &answer.Data.Result
	}
	if err := json.Unmarshal(text, into); err != nil {
		return nil, fmt.Errorf("expected the answer of /api/v1/query_range: %w", err)
	}
	if answer.Error != "" {
		return nil, fmt.Errorf("the query failed: %s", answer.Error)
	}
	if len(answer.Warnings) > 0 {
		return nil, fmt.Errorf("the answer may lack pods (%s): ask again", answer.Warnings[0])
	}
	t := table{}
	for i, s := range answer.Data.Result {
		pod := ""
		for _, label := range podLabels {
			pod = cmp.Or(pod, s.Metric[label])
		}
		if pod == "" || s.Values == nil || cmp.Or(s.Metric["__name__"], "pilot_xds") != "pilot_xds" {
			return nil, fmt.Errorf("series %d has no connections of a pod over time: expected a range query of sum by (pod) (pilot_xds)", i+1)
		}
		for _, v := range s.Values {
			seconds, ok := v[0].(float64)
			if !ok {
				return nil, fmt.Errorf("%s: %v is no time, expected seconds", pod, v[0])
			}
			if err := t.put(int64(math.Round(seconds*1000)), pod, fmt.Sprint(v[1])); err != nil {
				return nil, fmt.Errorf("%s: %w", pod, err)
			}
		}
	}
	return t, nil
}

var (
	// head finds the separator, behind the line for Excel if there is one.
	head = regexp.MustCompile(`(?i)^(\s*(?:sep=.\s+)?)"?time"? *([,;\t])`)
	// podLabel is in the name of a series that has no legend.
	podLabel = regexp.MustCompile(`\b(?:pod|pod_name|kubernetes_pod_name)="([^"]+)"`)
)

// readCSV reads Grafana's export of series joined by time.
func readCSV(f File) (table, error) {
	if !bytes.Contains(f.Text, []byte("\n")) {
		f.Text = bytes.ReplaceAll(f.Text, []byte("\r"), []byte("\n"))
	}
	m := head.FindSubmatch(f.Text)
	r := csv.NewReader(bytes.NewReader(f.Text[len(m[1]):]))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes = rune(m[2][0]), -1, true
	pods, err := r.Read()
	for i, name := range pods {
		pods[i] = strings.Trim(name, ` "`)
		if label := podLabel.FindStringSubmatch(name); label != nil {
			pods[i] = label[1]
		}
	}
	t := table{}
	for err == nil {
		var row []string
		if row, err = r.Read(); err != nil || strings.TrimSpace(strings.Join(row, "")) == "" {
			continue
		}
		if err := t.putRow(pods, row); err != nil {
			line, _ := r.FieldPos(0)
			return nil, fmt.Errorf("%s:%d: %w", f.Name, line+bytes.Count(m[1], []byte("\n")), err)
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	return t, nil
}

func (t table) putRow(pods, row []string) error {
	if len(row) != len(pods) {
		return fmt.Errorf("%d cells, expected the %d of the first line", len(row), len(pods))
	}
	at, err := millis(strings.TrimSpace(row[0]))
	if err == nil && t[at] != nil {
		return fmt.Errorf("%s is there twice, expected a row a time and a column a pod", row[0])
	}
	for i := 1; err == nil && i < len(row); i++ {
		if !strings.EqualFold(pods[i], "total") {
			err = t.put(at, pods[i], row[i])
		}
	}
	return err
}

// millis reads a raw time or a formatted one. Only differences count, so any zone will do.
func millis(text string) (int64, error) {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		if n < 1e11 { // milliseconds would be before 1974
			n *= 1000
		}
		return n, nil
	}
	for _, layout := range []string{time.DateTime, time.RFC3339, "2006-01-02T15:04:05"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UnixMilli(), nil
		}
	}
	return 0, fmt.Errorf("%q is no time, expected milliseconds or one such as 2026-03-01 14:05:15", text)
}
