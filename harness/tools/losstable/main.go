// Command losstable compares predicted with measured failed requests. It reads the output of
// `reckon run testdata/drill.yaml -o json`, and prints the Markdown for results/requests/README.md.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"strings"

	"reckon.dev/reckon/harness/judge"
)

func main() {
	var in struct{ Runs []judge.Verdict }
	if err := json.NewDecoder(os.Stdin).Decode(&in); err != nil {
		log.Fatalf("expected the output of reckon run -o json on standard input: %v", err)
	}
	writeTable(os.Stdout, in.Runs)
}

// result is how a prediction compares with its run.
type result string

const (
	within     result = "within 30 %"
	outside    result = "outside 30 %"
	missedLoss result = "missed a loss of over 1 %"
	falseAlarm result = "predicted loss, but none failed"
	noCount    result = "no count"
)

// compare rounds the prediction to whole requests, as reports do.
func compare(count judge.RequestCount, loss judge.PredictedLoss) result {
	failed := float64(count.Failed)
	switch {
	case loss.Outlook() == judge.LossNone && 100*count.Failed > count.Sent:
		return missedLoss
	case loss.Outlook() == judge.LossExpected && count.Failed == 0:
		return falseAlarm
	case math.Abs(math.Round(loss.Failed)-failed) <= 0.3*failed:
		return within
	}
	return outside
}

func writeTable(w io.Writer, runs []judge.Verdict) {
	var rows strings.Builder
	tally := map[result]int{}
	for _, v := range runs {
		if v.Requests == nil || v.Routing == nil || v.Routing.PredictedLoss == nil {
			tally[noCount]++
			fmt.Fprintf(&rows, "| %s | | | | | %s |\n", v.Cell, noCount)
			continue
		}
		loss := *v.Routing.PredictedLoss
		r := compare(*v.Requests, loss)
		tally[r]++
		fmt.Fprintf(&rows, "| %s | %d | %d | %.0f | %s | %s |\n", v.Cell, v.Requests.Sent, v.Requests.Failed, math.Round(loss.Failed), loss.Outlook(), r)
	}
	fmt.Fprint(w, "| Result | Runs |\n|---|--:|\n")
	for _, r := range []result{within, outside, missedLoss, falseAlarm, noCount} {
		fmt.Fprintf(w, "| %s | %d of %d |\n", r, tally[r], len(runs))
	}
	fmt.Fprint(w, "\n| Script | Sent | Failed | Predicted | Loss predicted | Result |\n|---|--:|--:|--:|---|---|\n", rows.String())
}
