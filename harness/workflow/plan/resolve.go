package plan

import (
	"fmt"
	"maps"
	"slices"

	"reckon.dev/reckon/harness/scenario"
)

// A Resolution records the release that a version query, such as "latest" or "v1.9.x", stood for when
// a plan was made.
type Resolution struct {
	Component string `json:"component"`
	Query     string `json:"query"`
	Version   string `json:"version"`
}

func (r Resolution) String() string { return r.Component + " " + r.Query + " is " + r.Version }

// ConflictsWith reports whether other has a different release for the same component and query.
func (r Resolution) ConflictsWith(other Resolution) bool {
	return r.Component == other.Component && r.Query == other.Query && r.Version != other.Version
}

// A Resolver returns the release for a version query. It must return the same one on every call.
type Resolver func(component, query string) (string, error)

// Replace replaces each of the component's versions that is a query with its release. A nil Resolver
// rejects queries.
func (r Resolver) Replace(component string, versions ...*string) error {
	for _, v := range versions {
		if !scenario.IsVersionQuery(*v) {
			continue
		}
		if r == nil {
			return fmt.Errorf("%s %s cannot be resolved here; specify a release", component, *v)
		}
		release, err := r(component, *v)
		if err != nil {
			return err
		}
		*v = release
	}
	return nil
}

// Prefer returns a Resolver that calls r only for the queries that are not in known.
func (r Resolver) Prefer(known []Resolution) Resolver {
	return func(component, query string) (string, error) {
		for _, k := range known {
			if k.Component == component && k.Query == query {
				return k.Version, nil
			}
		}
		err := r.Replace(component, &query)
		return query, err
	}
}

// recordingResolver returns a Resolver that calls r and adds its results to the plan.
func (p *Plan) recordingResolver(r Resolver) Resolver {
	return func(component, query string) (string, error) {
		found := Resolution{component, query, query}
		err := r.Replace(component, &found.Version)
		if err == nil && !slices.Contains(p.Resolved, found) {
			p.Resolved = append(p.Resolved, found)
		}
		return found.Version, err
	}
}

// replaceInMap replaces the queries in a map from component to version.
func (r Resolver) replaceInMap(versions map[string]string) error {
	for _, component := range slices.Sorted(maps.Keys(versions)) {
		version := versions[component]
		if err := r.Replace(component, &version); err != nil {
			return err
		}
		versions[component] = version
	}
	return nil
}

// replaceInParams replaces the queries in a scenario's parameters.
func (r Resolver) replaceInParams(params any) error {
	holder, ok := params.(scenario.VersionHolder)
	if !ok {
		return nil
	}
	component, fields := holder.VersionFields()
	return r.Replace(component, fields...)
}
