package history

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/util/lists"
)

func TestAnEntryIsNewOnItsFirstNightOnly(t *testing.T) {
	t.Parallel()
	// Each word is a night, and each letter an entry. A capital one needs attention.
	for nights, want := range map[string]string{
		"Ab":     "[a notifies] [a:1 b:1]",
		"A - A":  "[] [a:2]",
		"A Abc":  "[b c] [a:2 b:1 c:1]",
		"ab aB":  "[b notifies] [a:2 b:2]",
		"A AB -": "[] [a:2 b:1]",
	} {
		var records []*Record
		for day, letters := range strings.Fields(nights) {
			r := &Record{ID: fmt.Sprint(day), Began: time.Date(2026, 3, 1+day, 2, 0, 0, 0, time.UTC), Drill: "gate"}
			for _, letter := range strings.Split(strings.Trim(letters, "-"), "") {
				id := strings.ToLower(letter)
				r.Entries = append(r.Entries, EntryRecord{ID: id, NeedsAttention: id != letter})
			}
			records = append(records, r)
		}
		h := Analyze(records)
		news := lists.Map(h.Changes, func(c Change) string {
			return c.Cell + map[bool]string{true: " notifies"}[c.Notify]
		})
		counts := lists.Map(h.Entries, func(e Entry) string { return fmt.Sprint(e.ID, ":", len(e.Nights)) })
		if got := fmt.Sprint(news, counts); got != want {
			t.Errorf("%s: got %s, want %s", nights, got, want)
		}
	}
}
