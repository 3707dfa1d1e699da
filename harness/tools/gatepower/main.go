// Command gatepower measures what an upgrade gate can find. It compiles the controller with marks
// on its statements and with small mutations behind switches. It prints the share of the statements that
// the gate's cases execute, and the share of a random sample of the mutations that fail the gate.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/tools/gatepower/mutate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

type options struct {
	component             string
	version, from, source string
	drill, dir            string
	budget                time.Duration
	caseSeed              int64
	seed                  uint64
	mutations, parallel   int
	shrunk                int
	only                  regexp.Regexp
	cases                 []int
}

func main() {
	var o options
	flag.StringVar(&o.component, "component", scenario.ArgoRollouts, "argo-rollouts or kubernetes")
	flag.StringVar(&o.version, "version", "", "release of the component (default: v1.10.1, and v1.34.3 for kubernetes)")
	flag.StringVar(&o.from, "from", "", "old version of the gate of argo-rollouts (default: the unchanged release)")
	flag.StringVar(&o.source, "source", "",
		`a copy of that release whose bugs are behind planted("NAME"), to test instead of mutations`)
	flag.StringVar(&o.drill, "drill", "", "drill of the gate (default: the generated cases)")
	flag.StringVar(&o.dir, "dir", "bin/gate-power", "directory for the sources, the unchanged runs and uncovered.txt")
	flag.DurationVar(&o.budget, "budget", 0, "the gate's --budget")
	flag.Int64Var(&o.caseSeed, "case-seed", 1, "the gate's --seed")
	flag.Func("case", "the gate's --case (repeatable)", func(text string) error {
		n, err := strconv.Atoi(text)
		o.cases = append(o.cases, n)
		return err
	})
	flag.TextVar(&o.only, "only", regexp.MustCompile(""),
		"test only the mutations of the sample whose description matches this regular expression")
	flag.Uint64Var(&o.seed, "seed", 1, "seed of the sample of mutations")
	flag.IntVar(&o.mutations, "mutations", 100, "size of the sample")
	flag.IntVar(&o.shrunk, "shrink", 0,
		"print the entries of this many caught mutations of argo-rollouts, instead of the catch rate")
	flag.IntVar(&o.parallel, "parallel", 14, "number of concurrent runs")
	flag.Parse()
	klog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, o options) (err error) {
	if o.dir, err = filepath.Abs(o.dir); err != nil {
		return err
	}
	t, isKnown := targets[o.component]
	if !isKnown {
		return fmt.Errorf("-component: got %q, expected argo-rollouts or kubernetes", o.component)
	}
	if o.from != "" && (t.isShared || o.drill != "") {
		return errors.New("-from works only for the generated cases of argo-rollouts")
	}
	o.version = cmp.Or(o.version, t.version)
	sources := filepath.Join(o.dir, o.component)
	if err := t.copySources(ctx, o, sources); err != nil {
		return err
	}
	points, err := mutate.Instrument(sources, t.module(), t.dirs)
	if err != nil {
		return err
	}
	version := sources + "@" + o.version
	g := &upgradegate.Gate{Component: o.component, OldVersion: cmp.Or(o.from, version), NewVersion: version,
		Drill: o.drill, SkipsUpgrade: o.drill != ""}
	if t.component != o.component {
		g.OldVersion, g.NewVersion = o.version, o.version
		g.Versions = []string{t.component + "=" + version}
	}
	if o.drill == "" {
		g.Cases = &campaign.CaseOptions{Seed: o.caseSeed, Count: upgradegate.CasesWithin(o.component, o.budget),
			Only: o.cases}
	}
	b, err := newBench(ctx, g, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.engine.Close(context.WithoutCancel(ctx))) }()
	if err := b.runUnchanged(ctx); err != nil {
		return err
	}
	printCoverage(os.Stdout, points, b.isReached)
	if err := writeUncovered(filepath.Join(o.dir, "uncovered.txt"), points, b.isReached); err != nil {
		return err
	}
	mutations := sample(points, o)
	if o.shrunk > 0 && !t.isShared && o.drill == "" {
		return b.printEntries(ctx, os.Stdout, points, mutations, o.shrunk)
	}
	var results map[int]trial
	if t.isShared {
		results, err = b.searchOnOwnClusters(ctx, points, mutations)
	} else {
		results, err = b.search(ctx, points, mutations)
	}
	if err != nil {
		fmt.Println("The search is incomplete, so more mutations may be caught than listed.")
	}
	printMutations(os.Stdout, points, mutations, results, b.isReached)
	return err
}

// sample returns the numbers of the mutations to test. Every mutation is equally likely, whether or not a
// case reaches it.
func sample(points []mutate.Point, o options) (out []int) {
	for number, p := range points {
		if p.Kind != mutate.Statement && (p.Kind == mutate.PlantedBug) == (o.source != "") {
			out = append(out, number)
		}
	}
	out = lists.Map(rand.New(rand.NewPCG(o.seed, 0)).Perm(len(out)), func(i int) int { return out[i] })
	out = out[:min(len(out), o.mutations)]
	slices.Sort(out)
	return lists.Filter(out, func(number int) bool { return o.only.MatchString(points[number].String()) })
}
