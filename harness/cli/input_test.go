package cli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/cli"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// An interrupt must end a command that is blocked on reading its input.
func TestInterruptEndsBlockedRead(t *testing.T) {
	t.Parallel()
	silent, held, err := os.Pipe() // never written to, so reads block
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = held.Close(), silent.Close() })
	drill := fmt.Sprintf("/dev/fd/%d", silent.Fd())
	for _, args := range [][]string{
		{"plan", drill}, {"predict", drill}, {"run", drill}, {"bisect", drill, "--good", "v1.7.2", "--bad", "v1.8.2"},
		{"gate", "argo-rollouts", "v1.8.2", "v1.8.3", "--drill", drill},
		{"plan", "gate", "argo-rollouts", "v1.8.2", "v1.8.3", "--drill", drill},
	} {
		t.Run(strings.Join(args[:2], " "), func(t *testing.T) {
			t.Parallel()
			ctx, interrupt := context.WithCancel(t.Context())
			interrupt()
			var out, stderr bytes.Buffer
			code := cli.Main(ctx, append(args, "--cache", t.TempDir()),
				cli.Environment{Out: &out, Err: &stderr, Getenv: func(string) string { return "" }, Clock: clock.RealClock{}})
			if code != exit.CodeAborted || out.Len() > 0 || stderr.String() != "reckon: interrupted\n" {
				t.Errorf("code %d, %s%s", code, out.String(), stderr.String())
			}
		})
	}
}

// Every machine-readable result is available as JSON.
func TestJSON(t *testing.T) {
	t.Parallel()
	run := defaultBaselines + "/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"
	for args, want := range map[string]string{
		"scenarios":                 `"name": "rollback-window"`,
		"scenarios rollback-window": `"name": "minPodsPerReplicaSet"`,
		"drills":                    `"summary": `,
		"campaigns":                 `[]`,
		"plan default":              `"hash": `,
		"predict scaling":           `"claims": `,
		"report " + run:             `"outcome": "pass"`,
		"judge " + run:              `"exitCode": 0`,
		"plan gate argo-rollouts v1.8.2 v1.8.3 --drill rollback-versions": `"argo-rollouts": "v1.8.3"`,
		"compare " + run + " " + run:                                      `"cells": `,
		"bisect scenario:rollback-window --set routing=subsets --good v1.7.2 --bad v1.10.1 --baselines=" +
			defaultBaselines: `"first": "v1.8.2"`,
	} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := inProcess(t, append(strings.Fields(args), "-o", "json")...)
			if code != exit.CodePass || !json.Valid([]byte(stdout)) || !strings.Contains(stdout, want) {
				t.Errorf("code %d, no %s in\n%s%s", code, want, stdout, stderr)
			}
		})
	}
}

// Every command accepts both --output and --format.
func TestOutputHasTwoNames(t *testing.T) {
	t.Parallel()
	run := defaultBaselines + "/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"
	for _, args := range [][]string{{"drills"}, {"plan", "default"}, {"predict", "scaling"}, {"report", run}, {"judge", run}} {
		_, want, _ := inProcess(t, append(args, "-o", "json")...)
		for _, flag := range []string{"--output", "--format"} {
			if code, got, stderr := inProcess(t, append(args, flag, "json")...); code != exit.CodePass || got != want ||
				!json.Valid([]byte(got)) {
				t.Errorf("%s %s: code %d, %s%s", args, flag, code, got, stderr)
			}
		}
	}
}

// TestCompletion checks the shell completions.
func TestCompletion(t *testing.T) {
	t.Parallel()
	results := completedCampaign(t, nil)
	for line, want := range map[string][]string{
		"run ":                                      {"rollback-versions", "rollback-window", "scaling", ":0"}, // :0 lets the shell add files
		"plan ":                                     {"rollback-versions", "gate"},
		"bisect ":                                   {"rollback-versions"},
		"predict rollback-window --set ":            {"minPodsPerReplicaSet=", "routing="},
		"predict rollback-window --set routing=":    {"routing=services", "routing=subsets"},
		"predict rolling-update --set ":             {"maxSurge="},
		"predict rollback-window --version argo":    {"argo-rollouts=v1.9.2"},
		"plan default --kubernetes ":                {"v1.37.2"},
		"plan default --provider ":                  {"embedded", "kind"},
		"plan default -o ":                          {"text", "json"},
		"compare -o ":                               {"markdown", "html"},
		"gate ":                                     {"argo-rollouts", "kubernetes"},
		"gate argo-rollouts ":                       {"v1.8.2"},
		"cluster up --version ":                     {"argo-rollouts=v1.9.2", "kubernetes=v1.37.2"},
		"compare --results " + results + " ":        {"20261130T120000Z-rollback-versions"},
		"run --results " + results + " --resume=20": {"20261130T120000Z-rollback-versions"},
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			words := strings.Split(line, " ")
			_, stdout, _ := inProcess(t, append([]string{"__complete"}, words...)...)
			for _, w := range want {
				if !strings.Contains("\n"+stdout, "\n"+w) {
					t.Errorf("no %s in\n%s", w, stdout)
				}
			}
		})
	}
}

// Campaigns can be compared by name or by directory, in full or for one version.
func TestCompareCampaigns(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	results := completedCampaign(t, nil)
	const name = "20261130T120000Z-rollback-versions"
	for side, want := range map[string]string{
		name: "Compared 10 test cases: no difference.",
		filepath.Join(results, "campaigns", name) + "@argo-rollouts=v1.8.2": "Compared 2 test cases: no difference.",
	} {
		_, picked, _ := strings.Cut(side, "@")
		code, stdout, stderr := inProcess(t, "compare", "--results", results, side, strings.TrimSuffix("latest@"+picked, "@"))
		if code != exit.CodePass || !strings.Contains(stdout, want) || stderr != "" {
			t.Errorf("%s: code %d, %s%s", side, code, stdout, stderr)
		}
	}
	code, stdout, stderr := inProcess(t, "compare", "--results", results, name+"@argo-rollouts=v1.8.2", name+"@argo-rollouts=v1.8.3")
	if code != exit.CodeFail || !strings.Contains(stdout, "Compared 2 test cases: ") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	code, _, stderr = inProcess(t, "compare", "--results", results, name, "yesterday")
	if code != exit.CodeUsage || stderr != "reckon: yesterday is neither a directory of recordings nor a campaign in "+
		results+"; see `reckon campaigns`\n" {
		t.Errorf("code %d, %s", code, stderr)
	}
}

// A gate's campaign is resumed by `reckon gate`, and `reckon run` refuses it.
func TestGateCampaignIsResumedOnlyByGate(t *testing.T) {
	t.Parallel()
	results := completedCampaign(t, func(m *campaign.Manifest) {
		m.Gate = &campaign.GateSpec{Component: "argo-rollouts", OldVersion: "v1.8.2", NewVersion: "v1.8.3"}
	})
	const name = "20261130T120000Z-rollback-versions"
	for args, want := range map[string]string{
		"run --resume":                  "no campaigns found in " + results,
		"run --resume=" + name:          "campaign " + name + " was started by another command; resume it with `reckon gate --resume`",
		"gate --resume":                 "cannot resume campaign " + name + ", so start a new one: ",
		"gate --resume --drill scaling": "--resume cannot be combined with --drill: it reuses the saved plan",
		"gate --baselines " + results +
			" argo v1.8.2 v1.8.3": "got 4 arguments, expected 3; to pass a directory to --baselines, write --baselines=DIR",
	} {
		code, stdout, stderr := inProcess(t, append(strings.Fields(args), "--quiet", "--results", results)...)
		if code == exit.CodePass || stdout != "" || !strings.HasPrefix(stderr, "reckon: "+want) {
			t.Errorf("%s: code %d, %s%s", args, code, stdout, stderr)
		}
	}
}

// A resumed gate includes the runs that were completed before the interruption.
func TestResumeCompletedGate(t *testing.T) {
	t.Parallel()
	drill := filepath.Join(t.TempDir(), "mine.yaml")
	text := "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: deployments}\nspec:\n  scenarios:\n" +
		"  - {name: rolling-update, label: Recreate, params: {replicas: 4, strategy: Recreate}, matrix: {linger: [0s, 2s]}}\n"
	if err := os.WriteFile(drill, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := inProcess(t, "plan", "gate", "kubernetes", "v1.34.2", "v1.37.2", "--drill", drill, "-o", "json")
	p := &plan.Plan{Parallel: 1}
	if err := json.Unmarshal([]byte(stdout), p); code != exit.CodePass || err != nil || len(p.Cells) != 4 {
		t.Fatalf("code %d, %v, %d cells, %s", code, err, len(p.Cells), stderr)
	}
	results := campaignFromBaselines(t, campaign.Manifest{
		StartTime: time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC), ReckonVersion: "another", Drill: drill, Plan: p,
		Gate: &campaign.GateSpec{Component: "kubernetes", OldVersion: "v1.34.2", NewVersion: "v1.37.2"},
	})
	code, stdout, stderr = inProcess(t, "gate", "--resume", "--results", results, "-o", "json", "--cache", t.TempDir())
	if code != exit.CodePass || !strings.Contains(stdout, `"outcome": "pass"`) || strings.Count(stdout, `"class": "unchanged"`) != 2 {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	page := filepath.Join(results, "campaigns", "20261130T120000Z-"+p.Drill, campaign.HTMLReportFile)
	html, err := os.ReadFile(page)
	if err != nil || !strings.Contains(stderr, "report: "+page) || !strings.Contains(string(html), "<title>PASSED") {
		t.Errorf("the gate's page is missing, was not printed or does not start with the decision: %v\n%s", err, stderr)
	}
	for _, side := range []string{"old", "new"} {
		links := regexp.MustCompile(`href="(\.\./\.\./runs/[^"]+)/report.html">`+side+" run").FindAllSubmatch(html, -1)
		if len(links) != 2 {
			t.Fatalf("%d links to %s runs, want 2", len(links), side)
		}
		if _, err := os.Stat(filepath.Join(filepath.Dir(page), string(links[0][1]))); err != nil {
			t.Error(err)
		}
	}
}
