package plan

// A Resolution records the release that a query, "latest" or a release line such as "v1.9.x", stood
// for when a plan was made.
type Resolution struct {
	Component string `json:"component"`
	Query     string `json:"query"`
	Version   string `json:"version"`
}

func (r Resolution) String() string { return r.Component + " " + r.Query + " is " + r.Version }
