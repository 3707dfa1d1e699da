package history

import (
	"slices"
	"strings"
)

// A selection is a Record.Drill, split into what was tested and the flags that chose among its workloads
// and questions. Summary files of all releases store these only as one command line.
type selection struct {
	title string
	// flags holds --workload, --question and --all with their values, each after a space.
	flags     string
	questions []string
}

func selectionOf(drill string) selection {
	if !strings.HasPrefix(drill, "test ") {
		return selection{title: drill}
	}
	parts := strings.Split(drill, " --")
	s := selection{title: parts[0]}
	for _, part := range parts[1:] {
		switch flag, value, _ := strings.Cut(part, " "); flag {
		case "question":
			s.questions = append(s.questions, value)
			s.flags += " --" + part
		case "workload", "all":
			s.flags += " --" + part
		case "against":
			s.title += " (changes)"
		case "from":
			s.title += " (upgrade)"
		case "to": // it always follows --from
		default:
			s.title += " --" + part
		}
	}
	return s
}

// Title returns the name under which the cells of a Record.Drill are followed and shown. Tests that
// differ only in the workloads and questions that they select have the same title.
func Title(drill string) string { return selectionOf(drill).title }

// withFlags returns " with --all" or the like, or "" for the default selection.
func (s selection) withFlags() string {
	if s.flags == "" {
		return ""
	}
	return " with" + s.flags
}

func (s selection) asks(question string, optional []string) bool {
	if s.questions == nil {
		return !slices.Contains(optional, question)
	}
	return slices.Contains(s.questions, question)
}

// isCoveredBy reports whether the campaign would have the cell if that still existed: the same command had
// it on some night, or the campaign asks the cell's question and has results for its workload.
func (c *Cell) isCoveredBy(r *Record) bool {
	if r.Drill == c.Drill {
		return true
	}
	s := selectionOf(r.Drill)
	if s.title != Title(c.Drill) {
		return false
	}
	if slices.ContainsFunc(c.Points, func(p Point) bool { return p.Campaign != nil && p.Campaign.Drill == r.Drill }) {
		return true
	}
	workload, question := c.Points[previousPoint(c.Points, len(c.Points))].splitName()
	return s.asks(question, r.OptionalQuestions) && slices.ContainsFunc(r.Cells, func(other CellRecord) bool {
		otherWorkload, _ := other.splitName()
		return otherWorkload == workload
	})
}

// splitName returns the parts of the name of a test's cell, "shop/cart rollback".
func (c *CellRecord) splitName() (workload, question string) {
	i := strings.LastIndexByte(c.Name, ' ') + 1
	return c.Name[:i], c.Name[i:]
}
