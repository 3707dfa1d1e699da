// Package campaignhistory reads campaigns and summary files for `reckon history`, and appends to the summary
// file that a nightly job keeps.
package campaignhistory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/filelock"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/testplan"
)

// maxSummarySize is enough for more than ten years of 500 cells a night.
const maxSummarySize = 1024 * bounded.MiB

// Load returns the history of the campaigns in paths, which are directories and summary files. If
// summary is not empty, Load also reads that file and appends what it does not have yet.
func Load(ctx context.Context, paths []string, summary string, warn func(string)) (*history.History, error) {
	l := &loader{warn: warn}
	records, err := l.load(ctx, paths, summary)
	if err != nil {
		return nil, err
	}
	optional := lists.Strings(testplan.OptionalQuestions())
	for i := range records {
		records[i].OptionalQuestions = optional
	}
	return history.Analyze(records, l.skipped...), nil
}

// loader keeps account of the input that cannot be used.
type loader struct {
	warn    func(string)
	skipped []history.Skipped
}

// skip also warns, because there is no history to show s if nothing else is usable.
func (l *loader) skip(s history.Skipped) {
	l.skipped = append(l.skipped, s)
	l.warn(s.String())
}

func (l *loader) load(ctx context.Context, paths []string, summary string) ([]*history.Record, error) {
	var records []*history.Record
	var campaigns []campaign.MergeInput
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, fmt.Errorf("%w; expected a results directory, a campaign directory or a summary file", err)
		}
		var stored []*history.Record
		var found []campaign.MergeInput
		if info.IsDir() {
			found, err = l.findCampaigns(path)
		} else {
			stored, _, err = l.readSummary(path)
		}
		if err != nil {
			return nil, err
		}
		records, campaigns = append(records, stored...), append(campaigns, found...)
	}
	fresh, err := l.recordCampaigns(l.withoutShards(campaigns))
	if err != nil {
		return nil, err
	}
	records = append(records, fresh...)
	if summary != "" {
		records, err = l.updateSummary(ctx, summary, records)
		if err != nil {
			return nil, fmt.Errorf("--summary: %w", err)
		}
	}
	if len(records) == 0 && len(campaigns) == 0 {
		return nil, fmt.Errorf("%s: no usable line; also pass the results directory of `reckon test`, `run`, `gate` or `merge`",
			strings.TrimSuffix(strings.Join(append(slices.Clone(paths), summary), ", "), ", "))
	}
	if len(records) == 0 {
		return nil, errors.New("no usable results found; pass the results directory of `reckon test`, `run`, `gate` or `merge`")
	}
	return records, nil
}

// RealPath returns the absolute path of an existing file without symbolic links. The paths in records
// have this form.
func RealPath(path string) (string, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(abs)
}

// findCampaigns returns the campaigns at or below dir. A directory without any is an error, because
// the history would otherwise present the previous night as the last one.
func (l *loader) findCampaigns(dir string) ([]campaign.MergeInput, error) {
	abs, err := RealPath(dir)
	if err != nil {
		return nil, err
	}
	// The sweeps of a gate are part of its decision.
	found, err := campaign.FindBelow(abs, func(m *campaign.Manifest) bool { return m.Chaos == nil || m.Chaos.Gate == "" })
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("no results found in %s, expected the --results directory of `reckon test`, `run`, `gate` or `chaos`", dir)
	}
	for _, parent := range lists.Unique(lists.Map(found, func(c campaign.MergeInput) string { return filepath.Dir(c.Dir(c.ResultsDir)) })) {
		if strings.HasPrefix(parent, abs) { // otherwise dir is a single campaign
			l.skipMissingManifests(parent)
		}
	}
	return found, err
}

// skipMissingManifests lists the half-deleted campaigns in dir, which the history cannot show.
func (l *loader) skipMissingManifests(dir string) {
	entries, _ := os.ReadDir(dir) // findCampaigns has reported any error
	for _, e := range entries {
		manifest := filepath.Join(dir, e.Name(), campaign.ManifestFile)
		if _, err := os.Stat(manifest); errors.Is(err, fs.ErrNotExist) {
			l.skip(history.Skipped{Path: filepath.Dir(manifest),
				Reason: campaign.ManifestFile + " is missing; restore the file, or delete the directory"})
		}
	}
}

// withoutShards removes shards, whose runs would count again in the merged campaign.
func (l *loader) withoutShards(all []campaign.MergeInput) []campaign.MergeInput {
	whole := lists.Filter(all, func(c campaign.MergeInput) bool { return c.ShardInfo == nil })
	for _, c := range all {
		isMerged := func(w campaign.MergeInput) bool {
			isSameTest := c.Test == nil || drillName(w.Manifest) == drillName(c.Manifest) // the drills of all tests have one name
			return w.Plan.Drill == c.Plan.Drill && isSameTest && !w.StartTime.Before(c.StartTime)
		}
		if c.ShardInfo != nil && !slices.ContainsFunc(whole, isMerged) {
			l.skip(history.Skipped{Path: c.Dir(c.ResultsDir), NotAfter: c.StartTime,
				Reason: "it is a shard; combine the shards with `reckon merge`"})
		}
	}
	return whole
}

func (l *loader) recordCampaigns(all []campaign.MergeInput) ([]*history.Record, error) {
	indexes := map[string]campaign.RunIndex{}
	var warnings []string
	for _, dir := range lists.Unique(lists.Map(all, func(c campaign.MergeInput) string { return c.ResultsDir })) {
		var err error
		if indexes[dir], err = campaign.IndexRuns(dir); err != nil {
			return nil, err
		}
		for _, run := range indexes[dir].Damaged {
			warnings = append(warnings, run.Err.Error())
		}
	}
	records, damaged, errs := make([]*history.Record, len(all)), make([][]error, len(all)), make([]error, len(all))
	parallel.For(len(all), func(i int) {
		records[i], damaged[i], errs[i] = recordCampaign(all[i], indexes[all[i].ResultsDir])
	})
	for _, text := range lists.Unique(append(warnings, lists.Map(slices.Concat(damaged...), error.Error)...)) {
		l.warn(text)
	}
	return records, errors.Join(errs...)
}

// readSummary returns the records of a summary file, and whether its last line is unterminated.
func (l *loader) readSummary(path string) (records []*history.Record, isOpenEnded bool, err error) {
	text, err := bounded.ReadFile(path, maxSummarySize)
	if err != nil {
		return nil, false, err
	}
	records, skipped, err := history.ParseSummary(text)
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", path, err)
	}
	for _, s := range skipped {
		s.Path = path
		l.skip(s)
	}
	return records, len(text) > 0 && text[len(text)-1] != '\n', nil
}

// updateSummary appends the records that are new or supersede a stored one, and returns all records.
func (l *loader) updateSummary(ctx context.Context, path string, given []*history.Record) ([]*history.Record, error) {
	if len(given) == 0 { // a mistyped name must not create a file
		stored, _, err := l.readSummary(path)
		return stored, err
	}
	lock, err := filelock.Acquire(ctx, path, func() { l.warn("waiting for another process to finish with " + path) })
	if err != nil {
		return nil, err
	}
	defer lock.Release()
	stored, isOpenEnded, err := l.readSummary(path)
	if err != nil {
		return nil, err
	}
	stored = history.Distinct(stored)
	all := history.Distinct(slices.Concat(stored, given))
	lines, err := history.FormatSummary(lists.Filter(all, func(r *history.Record) bool {
		return !slices.ContainsFunc(stored, func(s *history.Record) bool { return s == r || s.ID == r.ID && hasSameLine(s, r) })
	}))
	if err != nil || len(lines) == 0 {
		return all, err
	}
	if isOpenEnded {
		lines = slices.Insert(lines, 0, '\n')
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	_, err = f.Write(lines)
	return all, errors.Join(err, f.Sync(), f.Close())
}

func hasSameLine(a, b *history.Record) bool {
	lineA, errA := history.FormatSummary([]*history.Record{a})
	lineB, errB := history.FormatSummary([]*history.Record{b})
	return errA == nil && errB == nil && bytes.Equal(lineA, lineB)
}
