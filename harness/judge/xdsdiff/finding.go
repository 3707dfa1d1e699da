package xdsdiff

import "encoding/json"

// position is a place in a pair of resources.
type position struct {
	kind           Kind
	resource       string
	path, location string
	parent, field  string // the last two field names
	// noun, subject and subjectKey are the type, location and key of the innermost item that
	// summaries count.
	noun, subject, subjectKey string
	unknownType               string
	// scope is the chain of items around the position, for tracing.
	scope *scope
}

// scope is a resource or list item, as it was before and after.
type scope struct {
	outer         *scope
	field         string // empty for a resource
	before, after decodedValue
}

// child returns the position of a field or map entry.
func (p position) child(name string) position {
	switch {
	case p.field == "policies": // RBAC policies are named after the user's objects
		p.location += "[" + name + "]"
	case p.field == "typed_per_filter_config" || p.field == "typed_extension_protocol_options":
		p.path, p.location = p.path+"["+name+"]", p.location+"["+name+"]"
	case p.path == "":
		p.path, p.location = name, name
	default:
		p.path, p.location = p.path+"."+name, p.location+"."+name
	}
	p.parent, p.field = p.field, name
	return p
}

// item returns the position of an item of the list at p.
func (p position) item(rule listRule, key string, before, after decodedValue) position {
	p.location += "[" + key + "]"
	if rule.isFilter {
		p.path += "[" + key + "]"
	}
	if rule.noun != "" {
		p.noun, p.subject, p.subjectKey = rule.noun, p.location, key
	}
	p.scope = &scope{outer: p.scope, field: p.field, before: before, after: after}
	return p
}

// isWhole reports whether p is a whole resource or a whole item that summaries count.
func (p position) isWhole() bool { return p.location == p.subject }

// finding is one difference.
type finding struct {
	position
	op            Op
	before, after json.RawMessage
	wording       *wording
	// signature is equal for the findings of one Change.
	signature string
	// predicate completes a sentence about the subject, if the wording has one for these values.
	predicate string
	sources   []Source
	// clusters and routeConfigs are what an added or removed subject refers to.
	clusters, routeConfigs []string
}
