package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/cluster"
	"reckon.dev/reckon/harness/engine"
	"reckon.dev/reckon/harness/plan"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/staged"
	"reckon.dev/reckon/harness/trust"
	"reckon.dev/reckon/harness/witness"
	"reckon.dev/reckon/scenarios/rollout"
)

// journals is where drills on clusters of somebody's write down what they change.
func (a *app) journals() (string, error) {
	cache, err := a.cacheDir()
	return filepath.Join(cache, "staged"), err
}

// stagedDrill is a drill for a Rollout on a cluster of somebody's, of which nothing was asked yet.
func (a *app) stagedDrill(ctx context.Context, arg string, o plan.Overrides) (*staged.Drill, error) {
	namespace, name, ok := strings.Cut(o.Rollout, "/")
	if !ok || namespace == "" || name == "" || strings.Contains(name, "/") {
		return nil, usage(fmt.Errorf("--rollout: with --context it names the Rollout there, expected NAMESPACE/NAME, not %q", o.Rollout))
	}
	o.Rollout, o.Versions = "", nil // are those of the cluster
	p, err := planOf(ctx, arg, o)
	if err != nil {
		return nil, err
	}
	if len(p.Cells) != 1 || p.Cells[0].Scenario != (rollout.Scenario{}).Name() {
		return nil, usage(fmt.Errorf("%s has %d cells, the first of the scenario %s: on a cluster of yours one script of the scenario %s is played at a time",
			arg, len(p.Cells), p.Cells[0].Scenario, rollout.Scenario{}.Name()))
	}
	cell := p.Cells[0]
	var params rollout.Params
	if err := json.Unmarshal(cell.Params, &params); err != nil {
		return nil, err
	}
	journals, err := a.journals()
	return &staged.Drill{
		Run: witness.Run{Site: witness.Site{Namespace: namespace}, Drill: p.Drill, Cell: fmt.Sprintf("%s[%s/%s]", cell.Scenario, namespace, name), Guards: cell.Guards, Gate: cell.Gate,
			Production: params.ProductionReplicas, Reckon: ownVersion()},
		Name: name, Script: params.Script, Journals: journals,
	}, err
}

// stage finds a drill and the cluster that it is for, as far as it is trusted.
func (a *app) stage(ctx context.Context, arg string, f yoursFlags, o plan.Overrides) (*staged.Drill, error) {
	if o.Rollout == "" {
		return nil, usage(errors.New("--rollout is missing: name the Rollout there, such as --rollout shop/checkout"))
	}
	d, err := a.stagedDrill(ctx, arg, o)
	if err != nil {
		return nil, err
	}
	tier, err := staged.Tier(d.Script)
	if err != nil {
		return nil, usage(err)
	}
	d.Site, d.Version, err = a.site(ctx, f, d.Namespace, tier, o.Versions)
	return d, err
}

// planStaged shows what a drill would do to a Rollout of somebody's.
func (a *app) planStaged(ctx context.Context, arg string, f yoursFlags, o plan.Overrides, output string) error {
	if output == roleOutput {
		d, err := a.stagedDrill(ctx, arg, o)
		if err != nil {
			return err
		}
		if _, err := staged.Tier(d.Script); err != nil {
			return usage(err)
		}
		return a.printRoles(staged.Rights(d.Namespace, d.Name, d.Script))
	}
	d, err := a.stage(ctx, arg, f, o)
	if err != nil {
		return err
	}
	p, err := d.Plan(ctx)
	if err != nil {
		return barred(err)
	}
	lacks, err := d.Access.Missing(ctx, staged.Rights(d.Namespace, d.Name, d.Script))
	if err != nil {
		return barred(err)
	}
	if output == "json" {
		return encode(a.Out, struct {
			*staged.Plan
			Hash string `json:"hash"`
		}{p, p.Hash()})
	}
	return a.printStaged(p, lacks)
}

func (a *app) printStaged(p *staged.Plan, lacks []trust.Right) error {
	page := a.page()
	page.Text("", fmt.Sprintf("%s on %s of %s (%s), %d replicas, Argo Rollouts %s, version %s", p.Drill, p.Rollout, p.Context, p.Server, p.Replicas, p.Version, p.Template))
	page.Text("", "")
	var rows [][]string
	for i, s := range p.Moves {
		rows = append(rows, []string{fmt.Sprintf("%d: %s", i+1, s.Move), s.By, s.Writes, leftOf(s.Left)})
	}
	page.Table([]string{"MOVE", "MADE BY", "WRITES", "LEFT IF RECKON DIES THEN"}, rows...)
	page.Text("", "")
	head, rows := []string{"GUARD", "LIMIT"}, nil
	for i, w := range p.Worst {
		row := []string{w.Guard, number(w.Limit)}
		for _, at := range w.At {
			if i == 0 {
				head = append(head, strings.ToUpper(fmt.Sprintf("worst at %d replicas", at.Replicas)))
			}
			row = append(row, number(at.Value))
		}
		rows = append(rows, row)
	}
	page.Table(head, rows...)
	if len(p.Worst) > 0 {
		for _, at := range p.Worst[0].At[1:] {
			page.Text("", fmt.Sprintf("%d replicas: %s", at.Replicas, at.Why))
		}
	}
	page.Text("", "")
	for _, w := range p.Writes {
		page.Text("", "writes: "+w.String())
	}
	page.Text("", "others who write to it: "+strings.Join(p.Managers, ", "))
	page.Text("", "at the end, also an early one, its spec is put back as it is now; what others change meanwhile stays")
	page.Text("", "whoever wants it to end: "+p.Lever)
	for _, n := range p.Notes {
		page.Text("", "note: "+n)
	}
	for _, r := range lacks {
		page.Text("", "a right is missing: "+r.String()+" (-o role prints Roles to apply)")
	}
	page.Text("", "")
	page.Text("", "hash "+p.Hash()+": `reckon run` with --plan "+p.Hash()+" does this, and nothing else")
	return page.Err()
}

func number(v float64) string { return strconv.FormatFloat(v, 'g', 4, 64) }

func leftOf(r staged.Rest) string {
	text := fmt.Sprintf("%s has all traffic", r.Stable)
	switch {
	case r.Aborted:
		text = fmt.Sprintf("%s has all traffic, the update to %s is aborted", r.Stable, r.Wanted)
	case r.Stable != r.Wanted:
		text = fmt.Sprintf("%s has %d %%, %s the rest, until somebody promotes", r.Wanted, r.Weight, r.Stable)
	}
	if len(r.Unsafe) > 0 {
		text += "; UNSAFE: " + strings.Join(r.Unsafe, ", ")
	}
	return text
}

// runStaged plays a drill on a Rollout of somebody's, as a plan has shown it.
func (a *app) runStaged(ctx context.Context, arg string, yours yoursFlags, f *runFlags) error {
	if f.planHash == "" {
		return &exitError{ExitRefused, errors.New("--plan is missing: look at `reckon plan` with the same flags first, which prints the hash")}
	}
	d, err := a.stage(ctx, arg, yours, f.Overrides)
	if err != nil {
		return err
	}
	st := a.newStatus()
	d.Results, d.Say = f.results, st.line
	dir, out, err := d.Play(ctx, f.planHash)
	if _, refused := errors.AsType[*trust.Refusal](err); refused {
		return &exitError{ExitRefused, err}
	}
	var codes []int
	if out.Verdict.Outcome != "" {
		codes = append(codes, codeOf(out.Verdict.Outcome))
		if err := a.print([]report.Run{out}, f.output, 0); err != nil {
			return err
		}
		if f.output == "text" {
			a.printPaths([]report.Run{out}, []engine.RunDir{dir}, "")
		}
	}
	if err != nil {
		codes = append(codes, codeOfStaged(ctx, err))
		complaint(a.Err, err.Error())
	} else if err := a.lastLine([]report.Run{out}, 0, f.output); err != nil {
		return err
	}
	if code := worst(codes); code != ExitPass {
		return &exitError{code: code}
	}
	return nil
}

// codeOfStaged is that of a drill that did not come to its end.
func codeOfStaged(ctx context.Context, err error) int {
	_, ended := errors.AsType[*staged.EndedError](err)
	switch {
	case cluster.LeftOf(err) != nil:
		return ExitCleanup
	case ended || ctx.Err() != nil:
		return ExitAborted
	}
	return ExitInvalid
}

// cleanYours puts back what drills left on a cluster of somebody's.
func (a *app) cleanYours(ctx context.Context, f yoursFlags) error {
	access, err := a.yours(f).Open(ctx, a.Clock.Now(), trust.Wish{Context: f.context, Tier: trust.Watch})
	if err != nil {
		return barred(err)
	}
	dir, err := a.journals()
	if err != nil {
		return usage(err)
	}
	left, err := staged.Journals(dir, access.UID)
	if err != nil {
		return usage(err)
	}
	if len(left) == 0 {
		fmt.Fprintf(a.Out, "no drill left anything on %s\n", access.Context)
		return nil
	}
	err = staged.Clean(ctx, left, func(j *staged.Journal) (*staged.Drill, error) {
		access, err := a.yours(f).Open(ctx, a.Clock.Now(), trust.Wish{Context: f.context, Namespace: j.Namespace, Tier: trust.Template})
		return &staged.Drill{
			Run: witness.Run{Site: witness.Site{Access: access, Namespace: j.Namespace, Clock: a.Clock}, Version: j.Version, Say: func(format string, args ...any) {
				fmt.Fprintf(a.Out, "%s/%s: %s\n", j.Namespace, j.Name, fmt.Sprintf(format, args...))
			}},
			Name: j.Name, Journals: dir,
		}, err
	})
	if _, refused := errors.AsType[*trust.Refusal](err); refused {
		return &exitError{ExitRefused, err}
	}
	if err != nil {
		return &exitError{ExitCleanup, err}
	}
	return nil
}
