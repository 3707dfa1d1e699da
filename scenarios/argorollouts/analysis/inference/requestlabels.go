package inference

import (
	"net/http"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
)

var (
	outcomeLabel  = regexp.MustCompile(`(?i)status|code$|outcome|result|success|error|exception|fail`)
	statusValue   = regexp.MustCompile(`^[1-5](\d\d|xx|XX)$`)
	statusPattern = regexp.MustCompile(`^\^?\(?[1-5\[].*[.*|\]]`)
	goodValue     = regexp.MustCompile(`(?i)^(success\w*|succeeded|ok|good|approved|accepted|completed?|pass(ed)?|none|2xx|2)$`)
	badValue      = regexp.MustCompile(`(?i)^((server|internal)?_?(err|fail|exception)\w*|internal|unknown|ko|5xx|5)$`)
	// requestDimension matches the labels that divide the requests without regard to their outcome.
	requestDimension = words(`path|route|handler|uri|url|endpoint|view|controller|action|operation|method|verb|host|protocol|scheme|` +
		`grpc_service|grpc_type|env|environment|stage|cluster|region|zone|team|tenant`)
)

// libraryStatusLabels holds the status label of metrics from libraries that always write the status code.
var libraryStatusLabels = map[string]string{
	"http_server_requests_seconds":        "status", // Micrometer
	"flask_http_request_total":            "status",
	"flask_http_request_duration_seconds": "status",
}

func isOutcomeLabel(label string, matchers []promql.Matcher) bool {
	return outcomeLabel.MatchString(label) || !requestDimension.MatchString(label) &&
		slices.ContainsFunc(examples(matchers...), func(value string) bool { return statusValue.MatchString(value) || isWord(value) })
}

func isWord(value string) bool {
	return len(value) > 1 && (goodValue.MatchString(value) || badValue.MatchString(value))
}

func isPositive(m promql.Matcher) bool { return !strings.HasPrefix(m.Operator, "!") }

// names reports whether a matcher selects or excludes a value explicitly.
func names(m promql.Matcher, value string) bool { return m.Matches(value) == isPositive(m) }

// namesStatus reports whether a matcher names an HTTP status from first to last in a format.
func namesStatus(m promql.Matcher, format requestmetrics.StatusFormat, first, last int) bool {
	for status := first; status <= last; status++ {
		if names(m, format.Format(status)) {
			return true
		}
	}
	return false
}

// inferOutcome finds the values that a label has for a successful and for a failed request.
func (d *draft) inferOutcome(label string, matchers []promql.Matcher) *Gap {
	library, isFromLibrary := libraryStatusLabels[d.Name]
	for _, m := range matchers {
		if !strings.HasSuffix(m.Operator, "~") && statusPattern.MatchString(m.Value) {
			return emptyGap(m, "%s compares with a regular expression, which needs =~ or !~", m)
		}
		if label == library && m.Value != "" && !namesStatus(m, requestmetrics.StatusCode, 100, 599) {
			return libraryGap(m, library)
		}
	}
	for _, format := range []requestmetrics.StatusFormat{requestmetrics.StatusCode, requestmetrics.StatusClass} {
		if slices.ContainsFunc(matchers, func(m promql.Matcher) bool { return m.Value == "" || !namesStatus(m, format, 100, 599) }) {
			continue
		}
		if isFromLibrary && label != library {
			return libraryGap(matchers[0], library)
		}
		return d.setStatusLabel(label, format, matchers)
	}
	return d.inferWords(label, matchers)
}

func libraryGap(m promql.Matcher, statusLabel string) *Gap {
	return emptyGap(m, "%s cannot work, because the library writes codes such as 500 to the label %s", m, statusLabel)
}

func (d *draft) setStatusLabel(label string, format requestmetrics.StatusFormat, matchers []promql.Matcher) *Gap {
	good, bad := format.Format(http.StatusOK), format.Format(http.StatusInternalServerError)
	for _, m := range matchers {
		if namesStatus(m, format, 200, 299) && !names(m, good) {
			return newGap(Unknown, "the test answers requests with status 200, and %s expects another", m)
		}
	}
	if d.StatusLabel != "" {
		set(&d.Labels, label, good)
		set(&d.ErrorLabels, label, bad)
		return nil
	}
	d.StatusLabel = label
	if format != requestmetrics.StatusCode {
		d.StatusFormat = format
	}
	return nil
}

// inferWords handles a label such as result="error" or success="true".
func (d *draft) inferWords(label string, matchers []promql.Matcher) *Gap {
	good, bad := "success", "error"
	values := examples(matchers...)
	switch {
	case label == "outcome" && strings.HasPrefix(d.Name, "http_server_requests"): // Micrometer
		good, bad, values = "SUCCESS", "SERVER_ERROR", nil
	case slices.Contains(values, "true") || slices.Contains(values, "false"):
		good, bad = "true", "false"
		if errorWord.MatchString(label) {
			good, bad = bad, good
		}
	case errorWord.MatchString(label):
		good = ""
	}
	for _, value := range slices.Backward(values) {
		if goodValue.MatchString(value) {
			good = value
		} else if badValue.MatchString(value) {
			bad = value
		}
	}
	for _, m := range matchers {
		if !names(m, good) && !names(m, bad) && m.Value != "" {
			return newGap(Unknown, "%s selects neither successful nor failed requests in a known format", m)
		}
	}
	if good != "" {
		set(&d.Labels, label, good)
	}
	set(&d.ErrorLabels, label, bad)
	return nil
}

// inferOwnLabel gives all requests a value of a label such as path that satisfies all matchers. That is
// harmless only if the label restricts a query as a whole: in one half of a ratio, it carries the meaning.
func (d *draft) inferOwnLabel(label string, matchers []promql.Matcher) *Gap {
	isSelected := func(value string) bool {
		return !slices.ContainsFunc(matchers, func(m promql.Matcher) bool { return !m.Matches(value) })
	}
	isDimension := requestDimension.MatchString(label)
	if isSelected("") && isDimension {
		return nil
	}
	for _, uses := range lists.GroupBy(d.uses, func(u use) *Query { return u.query }) {
		having := lists.Count(uses, func(u use) bool { return u.has(label) })
		isAmbiguous := having < len(uses) || !isDimension && d.Type == "" && len(uses[0].query.Selectors) == 1
		if having > 0 && isAmbiguous {
			return newGap(Unknown, "it is not evident which requests %s selects", matchers[0])
		}
	}
	values := lists.Filter(slices.Concat([]string{""}, examples(matchers...), []string{"/", "other"}), isSelected)
	switch {
	case len(values) == 0:
		return newGap(Unknown, "the queries select different values of %s, and all requests of the test are alike", label)
	case values[0] == "":
	case d.Counts == requestmetrics.Errors: // a series with such a label appears with its first request
		set(&d.ErrorLabels, label, values[0])
	default:
		set(&d.Labels, label, values[0])
	}
	return nil
}

// examples returns some of the values that the matchers name, such as 500 and error for 5..|error.
func examples(matchers ...promql.Matcher) (out []string) {
	for _, m := range matchers {
		if !strings.HasSuffix(m.Operator, "~") {
			out = append(out, m.Value)
		} else if re, err := syntax.Parse(m.Value, syntax.Perl); err == nil {
			out = append(out, expand(re.Simplify())...)
		}
	}
	return out
}

// expand returns a shortest match for each alternative of a regular expression, up to a limit.
func expand(re *syntax.Regexp) []string {
	const limit = 16
	var out []string
	switch re.Op {
	case syntax.OpLiteral:
		return []string{string(re.Rune)}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"0"}
	case syntax.OpCharClass:
		for i := 0; i < len(re.Rune); i += 2 {
			out = append(out, string(max(re.Rune[i], min('0', re.Rune[i+1]))))
		}
	case syntax.OpCapture, syntax.OpPlus, syntax.OpAlternate:
		for _, sub := range re.Sub {
			out = append(out, expand(sub)...)
		}
	case syntax.OpConcat:
		out = []string{""}
		for _, sub := range re.Sub {
			var longer []string
			for _, suffix := range expand(sub) {
				longer = append(longer, lists.Map(out, func(prefix string) string { return prefix + suffix })...)
			}
			out = longer[:min(len(longer), limit)]
		}
	default:
		return []string{""}
	}
	return out[:min(len(out), limit)]
}
