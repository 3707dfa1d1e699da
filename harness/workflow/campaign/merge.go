package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/interrupt"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Part says that a campaign is a shard of one that several machines run.
type Part struct {
	Shard plan.Shard `json:"shard"`
	// Cells are the names of those that all shards run together.
	Cells []string `json:"cells"`
}

// Piece is a campaign with the directory of its results.
type Piece struct {
	*Manifest
	Results string
}

// deepest is how far below a path pieces are looked for: a CI puts each machine's
// artifact into a folder of its own.
const deepest = 4

// Pieces are the campaigns below paths, or those whose directories they are: the shards,
// if there are any.
func Pieces(paths []string) ([]Piece, error) {
	var out []Piece
	for _, path := range paths {
		some, err := below(path)
		if err != nil {
			return nil, err
		}
		if len(some) == 0 {
			return nil, fmt.Errorf("%s has no campaign: expected what `reckon run --shard` left below its --results", path)
		}
		out = append(out, some...)
	}
	if slices.ContainsFunc(out, Piece.whole) && !slices.ContainsFunc(out, func(p Piece) bool { return !p.whole() }) {
		return out, nil
	}
	return slices.DeleteFunc(out, Piece.whole), nil
}

// whole says that a piece is no shard.
func (p Piece) whole() bool { return p.Part == nil }

func below(path string) ([]Piece, error) {
	if m, results, ok := At(path); ok {
		return []Piece{{m, results}}, nil
	}
	if file := filepath.Join(path, manifestFile); exists(file) {
		_, err := read(file)
		return nil, err
	}
	var out []Piece
	err := filepath.WalkDir(path, func(at string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return err
		case entry.Name() == campaignsDir:
			results := filepath.Dir(at)
			all, err := List(results)
			for _, m := range all {
				if m.Gate == nil {
					out = append(out, Piece{m, results})
				}
			}
			return cmp.Or(err, fs.SkipDir)
		case entry.Name() == engine.RunsDir, strings.Count(strings.TrimPrefix(at, path), string(filepath.Separator)) >= deepest:
			return fs.SkipDir
		}
		return nil
	})
	return out, err
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// PiecesError says that campaigns are no pieces of one.
type PiecesError struct {
	// What is wrong, each in one line.
	What []string
}

func (e *PiecesError) Error() string {
	return "these are no pieces of one campaign: " + strings.Join(e.What, "; ")
}

// Lacks says of pieces that fit together what none of them has, by shards where those are
// known; nothing if they are all. The error is a *PiecesError: of another plan, dealt
// otherwise, or with a cell that two of them have.
func Lacks(pieces []Piece) ([]string, error) {
	first := pieces[0]
	var wrong []string
	has := map[string]string{} // the piece with a cell
	for _, p := range pieces {
		if p.PlanHash != first.PlanHash {
			wrong = append(wrong, fmt.Sprintf("%s has the plan %s and %s has %s", first.name(), first.PlanHash, p.name(), p.PlanHash))
			continue
		}
		if p.of() != first.of() || !slices.Equal(p.together(), first.together()) {
			wrong = append(wrong, fmt.Sprintf("%s and %s are not of the same deal", first.name(), p.name()))
			continue
		}
		for _, cell := range p.Chosen {
			if other, twice := has[cell]; twice {
				wrong = append(wrong, fmt.Sprintf("%s and %s both have %s", other, p.name(), cell))
				break
			}
			has[cell] = p.name()
		}
	}
	if len(wrong) > 0 {
		return nil, &PiecesError{wrong}
	}
	lacking := slices.DeleteFunc(slices.Clone(first.together()), func(cell string) bool { return has[cell] != "" })
	if len(lacking) == 0 {
		return nil, nil
	}
	return first.missing(pieces, lacking), nil
}

// missing names the shards that are not there, or else the cells.
func (p Piece) missing(pieces []Piece, lacking []string) []string {
	var out []string
	for n := 1; n <= p.of(); n++ {
		if !slices.ContainsFunc(pieces, func(other Piece) bool { return other.Part.Shard.Number == n }) {
			out = append(out, "shard "+plan.Shard{Number: n, Of: p.of()}.String())
		}
	}
	if out == nil {
		return lacking
	}
	return out
}

// name tells a piece from the others.
func (p Piece) name() string {
	name := p.Dir(p.Results)
	if p.Part != nil {
		return fmt.Sprintf("shard %s (%s)", p.Part.Shard, name)
	}
	return name
}

// of is how many shards there are, 0 for what is none.
func (p Piece) of() int {
	if p.Part == nil {
		return 0
	}
	return p.Part.Shard.Of
}

// together are the cells of all pieces.
func (p Piece) together() []string {
	if p.Part != nil {
		return p.Part.Cells
	}
	var out []string
	for _, c := range p.Plan.Cells {
		out = append(out, c.Name)
	}
	return out
}

// Merge makes one campaign below results out of pieces that fit together. It judges their runs
// again and copies them. Each entry of lost names a run whose recording is missing or damaged.
// After an error, including the end of ctx, nothing of the new campaign is left.
func Merge(ctx context.Context, results string, pieces []Piece, began time.Time, reckon string) (c *Campaign, done []Run, lost []string, err error) {
	first := pieces[0]
	m, err := interrupt.Call(ctx, func() (*Manifest, error) {
		m := &Manifest{Began: began, Reckon: reckon, Drill: first.Drill, Overrides: first.Overrides, Plan: first.Plan}
		return m, m.choose(slices.DeleteFunc(slices.Clone(first.Plan.Cells), func(c plan.Cell) bool { return !slices.Contains(first.together(), c.Name) }))
	})
	if err != nil {
		return nil, nil, nil, err
	}
	if c, err = m.create(results); err != nil {
		return nil, nil, nil, err
	}
	done, lost, err = c.adopt(ctx, results, pieces)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, nil, nil, errors.Join(err, c.discard(results))
	}
	return c, done, lost, nil
}

// adopt copies the runs of pieces, as many at a time as there are processors.
func (c *Campaign) adopt(ctx context.Context, results string, pieces []Piece) (done []Run, lost []string, err error) {
	all := c.All()
	sources, err := interrupt.Call(ctx, func() ([]engine.RunDir, error) { return findRuns(all, pieces) })
	if err != nil {
		return nil, nil, err
	}
	runs, broken := make([]*Run, len(all)), make([]string, len(all))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for i, l := range all {
		if sources[i] == "" {
			continue
		}
		g.Go(func() error {
			r, err := interrupt.Call(ctx, func() (report.Run, error) { return judgeAs(sources[i], l) })
			if err != nil {
				broken[i] = fmt.Sprintf("%s cannot be judged: %v", sources[i], err)
				return ctx.Err()
			}
			dir, err := engine.CopyRun(ctx, sources[i], results, engine.RunPlan{Campaign: c.ID, Repetition: l.Repetition, Cell: l.Cell}, c.Began)
			if err != nil {
				return err
			}
			runs[i] = &Run{Cell: l.Cell, Repetition: l.Repetition, Dir: dir, Report: withoutSeries(r)}
			return engine.WriteReports(dir, r)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, nil, err
	}
	for i, r := range runs {
		if r != nil {
			done = append(done, *r)
		}
		if broken[i] != "" {
			lost = append(lost, broken[i])
		}
	}
	return done, lost, nil
}

// findRuns returns the directory of each run, or "" if no piece has a verdict for it.
func findRuns(runs []Left, pieces []Piece) ([]engine.RunDir, error) {
	out := make([]engine.RunDir, len(runs))
	for _, p := range pieces {
		dirs, err := runDirs(p.Results, p.ID)
		if err != nil {
			return nil, err
		}
		for i, l := range runs {
			out[i] = cmp.Or(out[i], counting(dirs[slot{l.Cell.Name, l.Repetition}]))
		}
	}
	return out, nil
}

// judgeAs judges the recording in dir and checks that it belongs to the given run.
func judgeAs(dir engine.RunDir, l Left) (report.Run, error) {
	r, err := engine.Judge(dir, engine.Prediction)
	if err = cmp.Or(err, engine.IsOf(r, l.Cell, l.Repetition)); err == nil && len(r.Verdict.Guards) > 0 {
		r.Turns() // slow and cached: compute it here, so that writing the reports is quick
	}
	return r, err
}

// discard removes a campaign with its runs.
func (c *Campaign) discard(results string) error {
	defer c.Release()
	dirs, err := runDirs(results, c.ID)
	for _, of := range dirs {
		for _, dir := range of {
			err = errors.Join(err, os.RemoveAll(string(dir)))
		}
	}
	return errors.Join(err, os.RemoveAll(c.Dir(results)))
}
