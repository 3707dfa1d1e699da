package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/tools/gatepower/mutate/switches"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

// A bench runs the test cases of a gate on the instrumented controller.
type bench struct {
	gate   *upgradegate.Gate
	target target
	// engine runs the unchanged controller, and mutated the others. They differ if the target is shared.
	engine, mutated *engine.Engine
	// newEngine returns an engine that has no cluster yet.
	newEngine func() *engine.Engine
	// parts holds the components of each side.
	parts    map[plan.Side]engine.Artifacts
	cases    []*testCase
	parallel int
	// watchers maps the name of a cell to a function that is called before each of its moves.
	watchers *sync.Map
}

// A testCase is a cell of the gate, with its run on the unchanged controller.
type testCase struct {
	cell plan.Cell
	// generated is nil for a cell of a drill, which has recorded instead.
	generated *upgradegate.Case
	recorded  report.RunData
	// reachedAt holds the number of the move during which the run first reached each point, or 0.
	reachedAt []int
	// checkpoints are those of the reference of generated.
	checkpoints []recording.Checkpoint
}

// reaches returns whether the first moves of the case reach a point.
func (c *testCase) reaches(moves int) func(point int) bool {
	return func(point int) bool { return c.reachedAt[point] != 0 && c.reachedAt[point] <= moves }
}

func newBench(ctx context.Context, g *upgradegate.Gate, o options) (*bench, error) {
	p, err := g.Plan(ctx)
	if err != nil {
		return nil, err
	}
	b := &bench{gate: g, target: targets[o.component], parallel: o.parallel,
		parts: map[plan.Side]engine.Artifacts{}, watchers: &sync.Map{}}
	joined := p.Combined(g)
	for _, c := range upgradegate.CasesOf(joined.Cells) {
		b.cases = append(b.cases, &testCase{cell: c.New.Cell, generated: c})
	}
	for _, cell := range joined.Cells {
		if g.Cases == nil && cell.Role.Side == plan.SideOld {
			b.cases = append(b.cases, &testCase{cell: cell})
		}
	}
	cache, err := toolchain.DefaultCacheDir()
	if err != nil {
		return nil, err
	}
	printer := progress.NewPrinter(os.Stderr, clock.RealClock{}, false)
	builder := &toolchain.Builder{CacheDir: cache, Progress: printer}
	b.newEngine = func() *engine.Engine {
		e := campaignrun.NewEngine(filepath.Join(o.dir, "results"), filepath.Join(cache, "clusters"), builder,
			clock.RealClock{}, printer)
		e.OnProgress = b.onProgress
		return e
	}
	b.engine = b.newEngine()
	b.mutated = b.engine
	for _, side := range []plan.Side{plan.SideOld, plan.SideNew} {
		first, _ := lists.Find(joined.Cells, func(c plan.Cell) bool { return c.Role.Side == side })
		if b.parts[side], err = b.engine.BuildComponents(ctx, first); err != nil {
			return nil, err
		}
	}
	if err := os.RemoveAll(b.engine.ResultsDir); err != nil {
		return nil, err
	}
	return b, os.MkdirAll(b.engine.ResultsDir, 0o755)
}

func (b *bench) isReached(point int) bool {
	return slices.ContainsFunc(b.cases, func(c *testCase) bool { return c.reachedAt[point] != 0 })
}

// each calls do for every item, for as many at a time as runs may execute.
func each[T any](ctx context.Context, b *bench, items []T, do func(context.Context, T) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(b.parallel)
	for _, item := range items {
		group.Go(func() error { return do(ctx, item) })
	}
	return group.Wait()
}

func (b *bench) onProgress(p engine.Progress) {
	var move int
	if watch, ok := b.watchers.Load(p.Cell); ok {
		_, _ = fmt.Sscanf(p.Text, "%d:", &move) // only a move starts with a number
		watch.(func(int))(move)
	}
}

// runUnchanged runs every case without a mutation, and notes what it reaches.
func (b *bench) runUnchanged(ctx context.Context) error {
	log.Printf("running %d cases on the unchanged controller", len(b.cases))
	return each(ctx, b, b.cases, func(ctx context.Context, c *testCase) error {
		marksFile := filepath.Join(b.engine.ResultsDir, c.cell.Slug()+".marks")
		if b.target.isShared {
			marksFile = filepath.Join(b.engine.ResultsDir, "shared.marks")
		}
		// Another run may have mapped the file already, so it must keep its content.
		f, err := os.OpenFile(marksFile, os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Truncate(switches.MaxPoints), f.Close()); err != nil {
			return err
		}
		cell := c.cell
		if c.generated != nil {
			if err := b.runReference(ctx, c, marksFile); err != nil {
				return err
			}
			cell.Checkpoints = c.checkpoints
		}
		c.reachedAt = make([]int, switches.MaxPoints)
		current := 1
		collect := func(nextMove int) {
			marks, _ := os.ReadFile(marksFile) // it was just written
			for point, mark := range marks {
				if mark != 0 && c.reachedAt[point] == 0 {
					c.reachedAt[point] = current
				}
			}
			current = max(current, nextMove)
		}
		b.watchers.Store(c.cell.Name, collect)
		defer b.watchers.Delete(c.cell.Name)
		return b.run(ctx, cell, marksFile, nil, func(run *engine.RunResult) error {
			collect(0)
			if run.Run.Verdict.Outcome == judge.Invalid {
				log.Printf("%s has no valid run", c.cell.Name)
			}
			if c.generated == nil {
				c.recorded = run.Run
			}
			return nil
		})
	})
}

// runReference runs a generated case on the old version.
func (b *bench) runReference(ctx context.Context, c *testCase, marksFile string) error {
	if !b.target.isShared { // a shared controller keeps the file with which its cluster has started
		marksFile = ""
	}
	return b.run(ctx, c.generated.Old.Cell, marksFile, nil, func(run *engine.RunResult) (err error) {
		c.checkpoints, err = run.Dir.ReadCheckpoints()
		return cmp.Or(err, c.generated.Add(c.generated.Old.Cell, run))
	})
}

// run runs a cell with some mutations. read gets the run before its files are removed.
func (b *bench) run(ctx context.Context, cell plan.Cell, marksFile string, mutations []int,
	read func(*engine.RunResult) error) error {
	dir, err := os.MkdirTemp(b.engine.ResultsDir, "switches-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	parts, err := b.withSwitches(b.parts[cell.Role.Side], dir, marksFile, mutations)
	if err != nil {
		return err
	}
	e := b.engine
	if len(mutations) > 0 {
		e = b.mutated
	}
	result, err := e.Run(ctx, cell, parts, 1)
	if result != nil && marksFile == "" {
		defer os.RemoveAll(string(result.Dir))
	}
	if err != nil {
		return err
	}
	return read(result)
}

// withSwitches returns the components with a controller that has the mutations, and marks points in a file.
func (b *bench) withSwitches(parts engine.Artifacts, dir, marksFile string,
	mutations []int) (engine.Artifacts, error) {
	controller := parts[b.target.component]
	launcher := controller.Binaries[0]
	script := fmt.Sprintf("#!/bin/sh\n%s=%q %s=%s exec %q \"$@\"\n", switches.MarksVariable, marksFile,
		switches.MutationsVariable, strings.Join(lists.Map(mutations, strconv.Itoa), ","), launcher.Path)
	launcher.Path = filepath.Join(dir, launcher.Name)
	controller.Binaries = []toolchain.Binary{launcher}
	parts = maps.Clone(parts)
	parts[b.target.component] = controller
	// A child that is forked while the script is open for writing would make it impossible to execute.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return parts, os.WriteFile(launcher.Path, []byte(script), 0o700)
}
