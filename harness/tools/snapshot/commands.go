package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The inputs of the commands.
const (
	recordingsDir = "results/baselines"
	manifestsDir  = "manifests"
	dataDir       = sourceDir + "/testdata"
	commandsFile  = dataDir + "/commands.txt"
)

// listCommands returns all commands that need no cluster and no network.
func listCommands(ctx context.Context, every int) ([]command, error) {
	listed, errListed := readCommands()
	out := append(helpCommands(ctx, ""), listed...)
	add := func(names []string, formats ...string) {
		for _, name := range names {
			for _, format := range formats {
				out = append(out, command(fmt.Sprintf(format, name)))
			}
		}
	}
	drills, errDrills := listNames(ctx, "drills")
	add(drills, "plan %s", "plan %s -o json", "predict %s --basis -v", "predict %s -o json")
	scenarios, errScenarios := listNames(ctx, "scenarios")
	add(scenarios, "scenarios %s", "scenarios %s -o json", "predict scenario:%s --basis --trace")
	if every == 0 {
		return out, errors.Join(errListed, errDrills, errScenarios)
	}

	recordings, _ := filepath.Glob(recordingsDir + "/*/*/verdict.json")
	var campaigns, sample []string
	for i, file := range recordings {
		campaigns = append(campaigns, filepath.Dir(filepath.Dir(file)))
		if i%every == 0 {
			sample = append(sample, filepath.Dir(file))
		}
	}
	campaigns = slices.Compact(campaigns)
	add(campaigns, "judge %s/* -o json")
	if every == 1 {
		add(campaigns, "judge %s/*", "judge %s/* -o markdown", "judge %s/* -o junit")
	}
	add(sample, "report %s -v", "report %s -o json", "report %s -o markdown", "report %s -o html", "report %s -o junit")
	return out, errors.Join(errListed, errDrills, errScenarios)
}

// readCommands returns the commands of commandsFile, which describes its own format.
func readCommands() ([]command, error) {
	text, err := os.ReadFile(commandsFile)
	if err != nil {
		return nil, err
	}
	var out []command
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(strings.ReplaceAll(line, "$DATA", dataDir))
		if line != "" && !strings.HasPrefix(line, "#") {
			out = append(out, expand(line)...)
		}
	}
	return out, nil
}

// expand returns one command for each combination of the choices in a line, such as {a|b} or {dir/*}.
func expand(line string) []command {
	before, rest, found := strings.Cut(line, "{")
	if !found {
		return []command{command(strings.Join(strings.Fields(line), " "))}
	}
	choices, after, _ := strings.Cut(rest, "}")
	var out []command
	for choice := range strings.SplitSeq(choices, "|") {
		for _, value := range glob(choice) {
			out = append(out, expand(before+value+after)...)
		}
	}
	return out
}

// glob returns the paths that match a pattern with *. Like a shell, it returns the pattern if none does.
func glob(pattern string) []string {
	if matches, _ := filepath.Glob(pattern); len(matches) > 0 && strings.Contains(pattern, "*") {
		return matches
	}
	return []string{pattern}
}

// listNames returns the names that a listing command prints.
func listNames(ctx context.Context, listing command) ([]string, error) {
	stdout, stderr, _ := (listing + " -o json").run(ctx)
	var items []struct{ Name string }
	if err := json.Unmarshal(stdout, &items); err != nil {
		return nil, fmt.Errorf("reckon %s: %w: %s", listing, err, stderr)
	}
	var names []string
	for _, item := range items {
		names = append(names, item.Name)
	}
	return names, nil
}

// helpCommands returns the commands that print the help of a command and of all its subcommands.
func helpCommands(ctx context.Context, parent command) []command {
	out := []command{command(strings.TrimSpace(string(parent) + " --help"))}
	help, _, _ := (out[0] + " -v").run(ctx) // the short help leaves out most commands
	_, sections, _ := strings.Cut(string(help), "\nUsage:")
	for _, found := range subcommandLine.FindAllStringSubmatch(sections, -1) {
		if found[1] != "help" {
			out = append(out, helpCommands(ctx, parent+" "+command(found[1]))...)
		}
	}
	return out
}

// subcommandLine matches a subcommand and the start of its summary in a help text.
var subcommandLine = regexp.MustCompile(`(?m)^  ([a-z][a-z-]+)  +[A-Z]`)
