package report

import (
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// The subset of SARIF that GitHub code scanning reads
// (https://docs.oasis-open.org/sarif/sarif/v2.1.0/sarif-v2.1.0.html,
// https://docs.github.com/en/code-security/reference/code-scanning/sarif-files/sarif-support).
type (
	sarifLog struct {
		Schema  string     `json:"$schema"`
		Version string     `json:"version"`
		Runs    []sarifRun `json:"runs"`
	}
	sarifRun struct {
		Tool        sarifTool         `json:"tool"`
		Invocations []sarifInvocation `json:"invocations,omitempty"`
		Results     []sarifResult     `json:"results"`
	}
	sarifInvocation struct {
		Successful    bool                `json:"executionSuccessful"`
		Notifications []sarifNotification `json:"toolExecutionNotifications"`
	}
	sarifNotification struct {
		Level   string    `json:"level"`
		Message sarifText `json:"message"`
	}
	sarifTool struct {
		Driver sarifDriver `json:"driver"`
	}
	sarifDriver struct {
		Name  string      `json:"name"`
		Rules []sarifRule `json:"rules"`
	}
	sarifRule struct {
		ID               string    `json:"id"`
		ShortDescription sarifText `json:"shortDescription"`
		FullDescription  sarifText `json:"fullDescription"`
		Help             sarifText `json:"help"`
		HelpURI          string    `json:"helpUri,omitempty"`
	}
	sarifText struct {
		Text string `json:"text"`
	}
	sarifResult struct {
		RuleID       string            `json:"ruleId"`
		RuleIndex    int               `json:"ruleIndex"`
		Level        string            `json:"level"`
		Message      sarifText         `json:"message"`
		Locations    []sarifLocation   `json:"locations"`
		Fingerprints map[string]string `json:"partialFingerprints"`
	}
	sarifLocation struct {
		Physical sarifPhysical `json:"physicalLocation"`
	}
	sarifPhysical struct {
		Artifact sarifArtifact `json:"artifactLocation"`
		Region   sarifRegion   `json:"region"`
	}
	sarifArtifact struct {
		URI string `json:"uri"`
	}
	sarifRegion struct {
		StartLine   int `json:"startLine"`
		StartColumn int `json:"startColumn"`
		EndLine     int `json:"endLine"`
	}
)

// WriteCheckSARIF writes the errors and warnings of a check as SARIF. Each rule has its own result
// for a line, so that an alert keeps its identity when another rule starts or stops reporting the line.
func WriteCheckSARIF(w io.Writer, r *findings.Report) error {
	driver := sarifDriver{Name: "reckon", Rules: []sarifRule{}}
	v, results := newCheckView(r), []sarifResult{}
	all := slices.Concat(r.Findings, r.Advisories, upgradeFindings(r))
	for _, a := range findings.GroupByLine(lists.Filter(all, func(f findings.Finding) bool { return f.Severity != findings.SeverityInfo })) {
		rule := slices.IndexFunc(driver.Rules, func(r sarifRule) bool { return r.ID == string(a.RuleID) })
		if rule < 0 {
			rule, driver.Rules = len(driver.Rules), append(driver.Rules, newSARIFRule(string(a.RuleID), r.RulesURL))
		}
		lines := v.groupLines(lists.Map(a.Findings, func(f findings.Finding) findings.Problem {
			return findings.Problem{Finding: f}
		}))
		uri, line := url.URL{Path: filepath.ToSlash(repositoryPath(r, a.FixLocation.File))}, max(1, a.FixLocation.Line)
		results = append(results, sarifResult{
			RuleID: string(a.RuleID), RuleIndex: rule, Level: severityOf(a.Findings[0]), Message: sarifMessage(lines...),
			Locations:    []sarifLocation{{sarifPhysical{sarifArtifact{uri.String()}, sarifRegion{line, 1, line}}}},
			Fingerprints: map[string]string{"reckon/v1": a.Fingerprint()},
		})
	}
	return writeSARIF(w, sarifRun{sarifTool{driver}, []sarifInvocation{newSARIFInvocation(v)}, results})
}

func writeSARIF(w io.Writer, run sarifRun) error {
	return EncodeJSON(w, sarifLog{"https://json.schemastore.org/sarif-2.1.0.json", "2.1.0", []sarifRun{run}})
}

// sarifMessage joins lines into a message. It breaks up "](", because SARIF viewers show
// [text](target) in a message as a link.
func sarifMessage(lines ...string) sarifText {
	return sarifText{strings.ReplaceAll(strings.Join(lists.Map(lines, Sanitize), "\n"), "](", `\](`)}
}

func newSARIFRule(id, rulesURL string) sarifRule {
	rule, _ := findings.RuleByID(findings.RuleID(id))
	out := sarifRule{ID: id, ShortDescription: sarifText{rule.Title}, FullDescription: sarifText{rule.Explanation}}
	page := "docs/rules.md#" + id + " in Reckon's repository"
	if rulesURL != "" {
		page = rulesURL + "#" + id
		out.HelpURI = page
	}
	out.Help = sarifText{fmt.Sprintf("%s\n\nHow to fix it: %s\n\nSee %s, or run: reckon check --explain %s",
		rule.Explanation, rule.Remedy, page, id)}
	return out
}

// newSARIFInvocation returns the remarks and the totals as notifications, which do not create alerts.
func newSARIFInvocation(v checkView) sarifInvocation {
	out := sarifInvocation{Successful: !v.NothingChecked()}
	for _, remark := range v.remarks(false) {
		level := "note"
		if remark.limiting {
			level = "warning"
		}
		out.Notifications = append(out.Notifications, sarifNotification{level, sarifMessage(remark.plainText())})
	}
	out.Notifications = append(out.Notifications, sarifNotification{"note", sarifMessage(v.summary())})
	return out
}
