package report

import (
	"cmp"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// maxChangeItems limits the lines about a change, and the names and fields in each, without --verbose.
const maxChangeItems = 4

// changeLines says what a commit does, in lines such as "changed: Deployment shop/api: replicas 3 → 5". limit applies
// to the lines, and to the names and fields in each.
func changeLines(d findings.ChangeSummary, limit int) []string {
	var out []string
	read := lists.Filter(d.Files, func(file string) bool { return !slices.Contains(d.UnreadFiles, file) })
	switch {
	case len(d.Changes)+len(d.Files) == 0:
		out = append(out, "changed: no manifest, chart or values file")
	case len(d.Changes) > 0, len(read) == 0: // the lines below say it all
	case d.IsComplete:
		out = append(out, "changed: "+text.JoinFirst(read, limit, ", ")+"; the rendered objects stay the same")
	default:
		files := lists.Map(read, func(file string) string {
			return withNote(file, text.JoinFirst(d.DetailsByFile[file], limit, ", "))
		})
		out = append(out, "changed: "+text.JoinFirst(files, limit, ", ")+"; the effect on the objects is unknown")
	}
	left, edits := 0, 0
	for _, c := range d.Changes {
		if c.Action == findings.ActionChanged {
			edits++
		}
		if c.Action != findings.ActionChanged || edits <= limit {
			out = append(out, changeLine(c, limit))
		} else {
			left += len(c.Objects)
		}
	}
	if left > 0 {
		out = append(out, "changed: "+count(left, "more object"))
	}
	if len(d.UnreadFiles) > 0 {
		out = append(out, "changed, but not checked: "+text.JoinFirst(d.UnreadFiles, limit, ", ")+
			" (excluded, or not rendered by Reckon)")
	}
	return out
}

func changeLine(c findings.Change, limit int) string {
	line := string(c.Action) + ": " + changedNames(c.Objects, c.HasNamesakes, max(1, limit-len(c.Details)))
	if c.Action != findings.ActionChanged {
		return line
	}
	line += ": " + text.JoinFirst(c.Details, limit, ", ")
	if c.ReplacesPods {
		line += " (replaces the pods)"
	}
	if len(c.UsedBy) > 0 {
		line += "; used by " + changedNames(c.UsedBy, false, max(1, limit/2))
	}
	return line
}

// changedNames names some objects, each name once. With places, it also tells what deploys them.
func changedNames(all []findings.WorkloadRef, places bool, limit int) string {
	byName := lists.GroupBy(all, func(o findings.WorkloadRef) string { return o.Name })
	return text.JoinFirst(lists.Map(byName, func(same []findings.WorkloadRef) string {
		if !places {
			return same[0].Name
		}
		where := lists.Map(same, func(o findings.WorkloadRef) string { return cmp.Or(o.DeployedAs, o.Manifest.File) })
		return withNote(same[0].Name, text.JoinFirst(lists.Unique(where), max(1, limit-1), ", "))
	}), limit, ", ")
}
