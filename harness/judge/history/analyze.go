package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/lists"
)

// Analyze returns the history of the campaigns. Records of the same campaign count once. skipped is
// the input that gave no record.
func Analyze(records []*Record, skipped ...Skipped) *History {
	h := &History{Nights: groupNights(Distinct(records)), Changes: []Change{}, Skipped: []Skipped{}}
	for _, s := range lists.Unique(skipped) {
		s.Notify = s.NotAfter.IsZero() || len(h.Nights) == 0 || !s.NotAfter.Before(h.Nights[len(h.Nights)-1].Began)
		h.Skipped = append(h.Skipped, s)
	}
	h.Cells = followCells(h.Nights)
	tests := fisherCache{}
	for i := range h.Cells {
		c := &h.Cells[i]
		changes := h.cellChanges(c, h.classify(c, tests))
		if slices.ContainsFunc(changes, func(c Change) bool { return c.Kind == ChangeFailure }) {
			h.markNewFailure(c)
		}
		h.Changes = append(h.Changes, changes...)
	}
	newEntries := h.followEntries()
	h.Changes = lists.Unique(slices.Concat(h.Changes, newEntries, h.missingDrills()))
	slices.SortStableFunc(h.Changes, func(a, b Change) int {
		return slices.Index(ChangeKinds, a.Kind) - slices.Index(ChangeKinds, b.Kind)
	})
	if h.Changes == nil {
		h.Changes = []Change{}
	}
	return h
}

// Distinct returns the most complete record of each campaign, oldest first. Of equally complete
// records it returns the last, with the directory of any.
func Distinct(records []*Record) []*Record {
	type key struct {
		id    string
		began int64
	}
	var out []*Record
	for _, same := range lists.GroupBy(records, func(r *Record) key { return key{r.ID, r.Began.UnixNano()} }) {
		slices.Reverse(same)
		best := slices.MaxFunc(same, func(a, b *Record) int { return cmp.Compare(a.Progress, b.Progress) })
		for _, r := range same {
			best.Dir = cmp.Or(best.Dir, r.Dir)
		}
		out = append(out, best)
	}
	slices.SortStableFunc(out, func(a, b *Record) int { return cmp.Or(a.Began.Compare(b.Began), strings.Compare(a.ID, b.ID)) })
	return out
}

// nightLength is the longest time between the starts of two campaigns of one night.
const nightLength = 12 * time.Hour

// cellKey identifies a cell. drill is a Title, and variant is empty where versions do not matter.
type cellKey struct{ drill, name, variant string }

// groupNights groups sorted records. It works backwards, so that the last night is complete even if a
// manual run preceded it. Tests with different selections may ask a question twice in one night, unless
// its inputs changed in between.
func groupNights(records []*Record) []Night {
	var nights []Night
	var end time.Time
	sideBySide, seen := drillsRunSideBySide(records), map[cellKey][]Point{}
	for _, r := range slices.Backward(records) {
		title := Title(r.Drill)
		keyOf := func(c CellRecord) cellKey {
			if sideBySide[title] {
				return cellKey{title, c.Name, c.Variant}
			}
			return cellKey{title, c.Name, ""}
		}
		runsAgain := func(c CellRecord) bool {
			return slices.ContainsFunc(seen[keyOf(c)], func(later Point) bool {
				return later.Campaign.Drill == r.Drill || !later.hasSameInputs(Point{&c, r})
			})
		}
		isRerun := func(later *Record) bool {
			return later.Drill == r.Drill && later.UpToDate != r.UpToDate && !sideBySide[title]
		}
		if nights == nil || end.Sub(r.Began) > nightLength || slices.ContainsFunc(nights[len(nights)-1].Campaigns, isRerun) ||
			slices.ContainsFunc(r.Cells, runsAgain) {
			nights, end = append(nights, Night{}), r.Began
			clear(seen)
		}
		for i, c := range r.Cells {
			seen[keyOf(c)] = append(seen[keyOf(c)], Point{&r.Cells[i], r})
		}
		night := &nights[len(nights)-1]
		night.Began, night.Campaigns = r.Began.UTC(), slices.Insert(night.Campaigns, 0, r)
	}
	slices.Reverse(nights)
	perDate := map[string]int{}
	for i := range nights {
		date := nights[i].Began.Format(time.DateOnly)
		nights[i].Label = date
		perDate[date]++
		if perDate[date] > 1 {
			nights[i].Label = fmt.Sprintf("%s #%d", date, perDate[date])
		}
	}
	return nights
}

// drillsRunSideBySide finds the drills that several jobs run with different versions. Their campaigns
// keep alternating between versions, whereas an upgrade and its rollback return to a version only once.
func drillsRunSideBySide(records []*Record) map[string]bool {
	out := map[string]bool{}
	// A test that selects no Rollout has no version.
	records = lists.Filter(records, func(r *Record) bool { return !r.IsTest || len(r.Cells) == 0 || r.Cells[0].Variant != "" })
	for _, campaigns := range lists.GroupBy(records, func(r *Record) string { return Title(r.Drill) }) {
		versions := slices.Compact(lists.Map(campaigns, func(r *Record) string {
			return strings.Join(lists.Unique(lists.Map(r.Cells, func(c CellRecord) string { return c.Variant })), " ")
		}))
		out[Title(campaigns[0].Drill)] = len(versions)-len(lists.Unique(versions)) >= 2
	}
	return out
}

// family holds the cells of a drill that differ only by version.
type family struct {
	members []*member
	// lastNight is the latest night that had any member.
	lastNight int
}

// member is a cell and its latest versions.
type member struct {
	points    []Point
	variant   string
	lastNight int
}

// followCells joins the results of the nights into cells.
func followCells(nights []Night) []Cell {
	families := map[cellKey]*family{}
	var order []cellKey
	for n, night := range nights {
		var points []Point
		titles := map[*Record]string{}
		for _, r := range night.Campaigns {
			titles[r] = Title(r.Drill)
			for i := range r.Cells {
				points = append(points, Point{&r.Cells[i], r})
			}
		}
		keyOf := func(p Point) cellKey { return cellKey{drill: titles[p.Campaign], name: p.Name} }
		for _, same := range lists.GroupBy(points, keyOf) {
			key := keyOf(same[0])
			if families[key] == nil {
				families[key], order = &family{}, append(order, key)
			}
			families[key].add(withoutDuplicates(same), n, len(nights))
		}
	}
	slices.SortStableFunc(order, func(a, b cellKey) int { return strings.Compare(a.drill, b.drill) })
	cells := []Cell{}
	for _, key := range order {
		for _, m := range families[key].members {
			c := Cell{Drill: m.points[m.lastNight].Campaign.Drill, Name: key.name, Points: m.points}
			if len(families[key].members) > 1 && m.variant != "" {
				c.Name += " (" + m.variant + ")"
			}
			cells = append(cells, c)
		}
	}
	return cells
}

// withoutDuplicates keeps the worst of the points that different selections gave for the same inputs, so
// that one job of a night cannot hide the failure of another.
func withoutDuplicates(points []Point) (out []Point) {
	for _, p := range points {
		i := slices.IndexFunc(out, func(q Point) bool { return q.Campaign.Drill != p.Campaign.Drill && q.hasSameInputs(p) })
		if i < 0 {
			out = append(out, p)
			continue
		}
		now, _ := p.problems()
		before, _ := out[i].problems()
		if now > before || !out[i].isObserved() {
			out[i] = p
		}
	}
	return out
}

// add assigns a night's points to members. A point continues the member with the same versions. If as
// many members as points are then left over, their versions were changed, and they are paired in order.
func (f *family) add(points []Point, night, nightCount int) {
	assign := func(m *member, p Point) { m.points[night], m.variant, m.lastNight = p, p.Variant, night }
	var unmatched []Point
	for _, p := range points {
		if i := slices.IndexFunc(f.members, func(m *member) bool { return m.variant == p.Variant && m.lastNight < night }); i >= 0 {
			assign(f.members[i], p)
		} else {
			unmatched = append(unmatched, p)
		}
	}
	left := lists.Filter(f.members, func(m *member) bool { return m.lastNight == f.lastNight })
	for i, p := range unmatched {
		if len(left) == len(unmatched) {
			assign(left[i], p)
			continue
		}
		f.members = append(f.members, &member{points: make([]Point, nightCount)})
		assign(f.members[len(f.members)-1], p)
	}
	f.lastNight = night
}

func (p Point) setup() Setup { return p.Campaign.Setups[p.Setup] }

// hasSameInputs is a fast way to test that differencesFrom is empty.
func (p Point) hasSameInputs(other Point) bool {
	return p.Params == other.Params && maps.Equal(p.setup().Versions, other.setup().Versions) &&
		maps.Equal(p.setup().Settings, other.setup().Settings)
}

// parametersName is the name of the Difference for a cell's parameters.
const parametersName = "parameters"

// differencesFrom lists the inputs that differ between an earlier point and p.
func (p Point) differencesFrom(earlier Point) Differences {
	out := Differences{}
	add := func(from, to map[string]string, isVersion bool) {
		names := slices.AppendSeq(slices.Collect(maps.Keys(from)), maps.Keys(to))
		slices.Sort(names)
		for _, name := range slices.Compact(names) {
			if from[name] != to[name] {
				out = append(out, Difference{name, from[name], to[name], isVersion})
			}
		}
	}
	add(earlier.setup().Versions, p.setup().Versions, true)
	add(earlier.setup().Settings, p.setup().Settings, false)
	if earlier.Params != p.Params {
		out = append(out, Difference{Name: parametersName, From: earlier.Params, To: p.Params})
	}
	return out
}
