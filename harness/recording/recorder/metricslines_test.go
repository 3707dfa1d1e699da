package recorder

import "testing"

func TestDropUnusedLines(t *testing.T) {
	const histogram = "# TYPE a histogram\na_bucket{le=\"+Inf\"} 2\na_sum 1\na_count 2\n"
	for name, c := range map[string]struct {
		endpoint   MetricsEndpoint
		page, want string
	}{
		"buckets":          {MetricsEndpoint{}, histogram, "# TYPE a histogram\n\na_sum 1\na_count 2\n"},
		"sampled buckets":  {MetricsEndpoint{BucketedHistograms: []string{"a"}}, histogram, histogram},
		"gauge of buckets": {MetricsEndpoint{}, "# TYPE a_bucket gauge\na_bucket 1\n", "# TYPE a_bucket gauge\na_bucket 1\n"},
		"other prefix":     {MetricsEndpoint{NamePrefixes: []string{"a"}}, "# TYPE b gauge\nb 1\na 2\n", "\n\na 2\n"},
		"truncated page":   {MetricsEndpoint{NamePrefixes: []string{"a"}}, "# TYPE b gauge\nb{x", "\nb{x"},
		"help":             {MetricsEndpoint{}, "# HELP a text\na 2\n", "\na 2\n"},
	} {
		m := &scraper{MetricsEndpoint: c.endpoint}
		if got := string(m.dropUnusedLines([]byte(c.page))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
