package recording

// DescribeComponents lists components as "argo-rollouts v1.8.2". A build from a directory also shows
// the release that it is based on.
func DescribeComponents(all []Component) []string {
	out := make([]string, len(all))
	for i, c := range all {
		out[i] = c.Name + " " + c.Version
		if c.BaseRelease != "" {
			out[i] += " (based on " + c.BaseRelease + ")"
		}
	}
	return out
}
