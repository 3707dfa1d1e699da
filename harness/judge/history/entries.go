package history

import "slices"

// An EntryRecord is a change between the versions of a gate, or a problem that both have.
type EntryRecord struct {
	ID      string `json:"id"`
	Effect  string `json:"effect"`
	Summary string `json:"summary"`
	// NeedsAttention is set if the entry fails the gate, or is a problem that Reckon does not know.
	NeedsAttention bool `json:"needsAttention,omitempty"`
}

// An Entry follows an EntryRecord over the nights. Another seed gives other cases, so a night without the entry
// does not show that it is fixed.
type Entry struct {
	Drill string `json:"drill"`
	// EntryRecord is the latest one.
	EntryRecord
	// Nights holds the labels of the nights that found it.
	Nights []string `json:"nights"`
}

// followEntries sets h.Entries, and returns a change for each that the last night has found for the first time.
func (h *History) followEntries() (news []Change) {
	for n, night := range h.Nights {
		for _, r := range night.Campaigns {
			for _, found := range r.Entries {
				e := h.entry(r.Drill, found.ID)
				isNew := len(e.Nights) == 0 || found.NeedsAttention && !e.NeedsAttention
				if isNew && n == len(h.Nights)-1 && (n > 0 || found.NeedsAttention) {
					news = append(news, Change{ChangeEntry, r.Drill, found.ID, found.Effect + ": " + found.Summary,
						found.NeedsAttention})
				}
				e.EntryRecord, e.Nights = found, slices.Compact(append(e.Nights, night.Label))
			}
		}
	}
	return news
}

// entry returns an item of h.Entries, and adds it if it is new.
func (h *History) entry(drill, id string) *Entry {
	i := slices.IndexFunc(h.Entries, func(e Entry) bool { return e.ID == id && Title(e.Drill) == Title(drill) })
	if i < 0 {
		i = len(h.Entries)
		h.Entries = append(h.Entries, Entry{Drill: drill})
	}
	return &h.Entries[i]
}
