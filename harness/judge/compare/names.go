package compare

// Name returns what differs, for display: "Load per pod", "Duration of step settle".
func (d Difference) Name() string { return displayName(d.Kind, d.SubjectID, d.Title) }

// Name returns what varies, for display.
func (v Variation) Name() string { return displayName(v.Kind, v.SubjectID, v.Title) }

// namePrefixes turn the ID of a subject that has no title into a name.
var namePrefixes = map[Kind]string{
	KindClaim: "Claim ", KindGuard: "Safety limit ", KindTransition: "Values of series ", KindOrder: "Order of the event ",
	KindExtreme: "Series value: ", KindDuration: "Duration of ",
}

func displayName(kind Kind, id, title string) string {
	if title != "" {
		return title
	}
	return namePrefixes[kind] + id
}
