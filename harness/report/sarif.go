package report

import (
	"io"
	"net/url"
	"path/filepath"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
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
		StartLine int `json:"startLine"`
	}
)

// WriteCheckSARIF writes the findings of a check as SARIF, with one result per rule and offending line.
func WriteCheckSARIF(w io.Writer, r *findings.Report) error {
	driver := sarifDriver{Name: "reckon", Rules: []sarifRule{}}
	results := []sarifResult{}
	for _, a := range findings.GroupByLine(r.Findings) {
		rule := slices.IndexFunc(driver.Rules, func(r sarifRule) bool { return r.ID == a.RuleID })
		if rule < 0 {
			rule = len(driver.Rules)
			driver.Rules = append(driver.Rules, sarifRule{a.RuleID, sarifText{"Unsafe when " + a.Findings[0].TriggerEvent}})
		}
		level := "error"
		if a.RuleID == findings.RuleIDUnchecked {
			level = "warning"
		}
		results = append(results, sarifResult{
			RuleID: a.RuleID, RuleIndex: rule, Level: level, Message: sarifText{Sanitize(alertMessage(a))},
			Locations: []sarifLocation{{sarifPhysical{sarifArtifact{(&url.URL{Path: filepath.ToSlash(a.FixLocation.File)}).String()},
				sarifRegion{a.FixLocation.Line}}}},
			Fingerprints: map[string]string{"reckon/v1": a.Fingerprint()},
		})
	}
	return EncodeJSON(w, sarifLog{"https://json.schemastore.org/sarif-2.1.0.json", "2.1.0",
		[]sarifRun{{sarifTool{driver}, sarifInvocations(r.Caveats), results}}})
}

// sarifInvocations returns caveats as notifications, which do not create alerts.
func sarifInvocations(caveats []findings.Warning) []sarifInvocation {
	if len(caveats) == 0 {
		return nil
	}
	out := sarifInvocation{Successful: true}
	for _, c := range caveats {
		out.Notifications = append(out.Notifications, sarifNotification{"warning", sarifText{Sanitize(c.Text)}})
	}
	return []sarifInvocation{out}
}
