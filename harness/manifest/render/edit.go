package render

import "reckon.dev/reckon/harness/manifest"

// An Edit is a wanted change to one field of a rendered object.
type Edit struct {
	Object manifest.Object
	Op     EditOp
	// Field is a path such as "spec.strategy.canary.steps[2]". Its list indexes refer to the object
	// before any edit.
	Field string
	// Value is the new value, in the types of an unstructured object. EditDelete does not use it.
	Value any
}

// EditOp is the operation of an Edit.
type EditOp int

const (
	// EditSet sets a field, and creates missing parents.
	EditSet EditOp = iota
	// EditDelete removes a field or a list item.
	EditDelete
	// EditInsert adds a list item before the one that Field names.
	EditInsert
)
