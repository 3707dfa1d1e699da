package recorder

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"

	"reckon.dev/reckon/harness/recording/jsonscan"
)

// Trim appends to dst the JSON of object without the fields that need not be recorded. It must not
// modify object.
type Trim func(dst, object []byte) ([]byte, error)

// TrimObject removes managedFields and kubectl's last-applied-configuration annotation.
func TrimObject(dst, object []byte) ([]byte, error) { return objectRule.append(dst, object) }

// TrimPod keeps a pod's identity, labels, annotations, owners, node, readiness gates, and its
// readiness and restart status.
func TrimPod(dst, object []byte) ([]byte, error) { return podRule.append(dst, object) }

// TrimUserObject trims an object that belongs to the user. It keeps managedFields, which identify
// writers, and enough of the pod template to distinguish revisions. It drops environment values and
// the rest of the pod spec.
func TrimUserObject(dst, object []byte) ([]byte, error) { return userObjectRule.append(dst, object) }

// trimRule selects the fields of a JSON object to record. A listed field with a rule of its own is
// trimmed by that rule, element by element if it is an array. Of the other fields, only the listed
// ones are kept if keep is true, and only the unlisted ones otherwise.
type trimRule struct {
	keep   bool
	listed map[string]*trimRule
}

const lastApplied = "kubectl.kubernetes.io/last-applied-configuration"

// These trim rules are shared and never modified.
var (
	objectRule = drop(memberRules{
		"metadata": drop(memberRules{"managedFields": nil, "annotations": drop(memberRules{lastApplied: nil})}),
	})
	userObjectRule = drop(memberRules{
		"metadata": drop(memberRules{"annotations": drop(memberRules{lastApplied: nil})}),
		"spec": drop(memberRules{"template": drop(memberRules{"spec": keep(memberRules{
			"containers": keep(memberRules{"name": nil, "image": nil, "ports": nil}), "affinity": nil,
		})})}),
	})
	podRule = keep(memberRules{
		"apiVersion": nil, "kind": nil,
		"metadata": keep(memberRules{
			"name": nil, "namespace": nil, "uid": nil, "resourceVersion": nil, "generation": nil,
			"labels": nil, "ownerReferences": nil, "finalizers": nil,
			"creationTimestamp": nil, "deletionTimestamp": nil, "deletionGracePeriodSeconds": nil,
			"annotations": drop(memberRules{lastApplied: nil, "sidecar.istio.io/status": nil}),
		}),
		"spec": keep(memberRules{"nodeName": nil, "readinessGates": nil}),
		"status": keep(memberRules{
			"phase": nil, "reason": nil, "conditions": nil, "podIP": nil, "startTime": nil,
			"containerStatuses": keep(memberRules{"name": nil, "ready": nil, "started": nil, "restartCount": nil}),
		}),
	})
)

type memberRules = map[string]*trimRule

func keep(listed memberRules) *trimRule { return &trimRule{keep: true, listed: listed} }
func drop(listed memberRules) *trimRule { return &trimRule{listed: listed} }

// append appends the trimmed form of a JSON value to dst.
func (r *trimRule) append(dst, value []byte) ([]byte, error) {
	s := jsonscan.New(value)
	dst = r.appendNext(dst, s)
	return dst, s.Err()
}

// appendNext appends the trimmed form of the scanner's next value to dst. A nil rule trims nothing.
func (r *trimRule) appendNext(dst []byte, s *jsonscan.Scanner) []byte {
	open := s.Peek()
	if r == nil || open != '{' && open != '[' {
		return append(dst, s.Value()...)
	}
	dst = append(dst, open)
	empty := len(dst)
	for key := range s.Items {
		sub := r
		if open == '{' {
			var listed bool
			sub, listed = r.listed[string(jsonscan.Key(key))]
			if sub == nil && listed != r.keep {
				continue
			}
		}
		if len(dst) > empty {
			dst = append(dst, ',')
		}
		if open == '{' {
			dst = append(append(dst, key...), ':')
		}
		dst = sub.appendNext(dst, s)
	}
	return append(dst, open+2) // '{'+2 is '}' and '['+2 is ']'
}

// identity is the object metadata that the recorder itself needs.
type identity struct {
	namespace, name []byte
	version         uint64
}

// identify reads the metadata of an object, or the version of a bookmark.
func identify(object []byte) (identity, error) {
	s := jsonscan.New(object)
	for key := range s.Items {
		if string(jsonscan.Key(key)) == "metadata" {
			return readIdentity(s)
		}
	}
	return identity{}, fmt.Errorf("%w: the object has no metadata", jsonscan.ErrMalformed)
}

func readIdentity(s *jsonscan.Scanner) (id identity, err error) {
	var version []byte
	for key := range s.Items {
		switch string(jsonscan.Key(key)) {
		case "name":
			id.name, err = jsonscan.Unquote(s.Value())
		case "namespace":
			id.namespace, err = jsonscan.Unquote(s.Value())
		case "resourceVersion":
			version, err = jsonscan.Unquote(s.Value())
		}
		if err != nil || id.name != nil && id.namespace != nil && version != nil {
			break
		}
	}
	if err = cmp.Or(err, s.Err()); err != nil {
		return id, err
	}
	if id.version, err = strconv.ParseUint(string(version), 10, 64); err != nil {
		return id, fmt.Errorf("resourceVersion %q is not a number", version)
	}
	return id, nil
}

// key appends the object's cache key, namespace/name, to dst.
func (id identity) key(dst []byte) []byte {
	return append(append(append(dst, id.namespace...), '/'), id.name...)
}

// splitEvent splits a watch event into its type and object. For the API server's usual layout it
// does not scan the object, which Trim scans anyway.
func splitEvent(line []byte) (kind, object []byte, err error) {
	line = bytes.TrimSpace(line)
	if rest, ok := bytes.CutPrefix(line, []byte(`{"type":"`)); ok {
		kind, object, ok = bytes.Cut(rest, []byte(`","object":`))
		if object, closed := bytes.CutSuffix(object, []byte("}")); ok && closed && len(kind) < 16 {
			return kind, object, nil
		}
	}
	return parseEvent(line)
}

// parseEvent parses a watch event with any whitespace and member order.
func parseEvent(line []byte) (kind, object []byte, err error) {
	s := jsonscan.New(line)
	for key := range s.Items {
		switch string(jsonscan.Key(key)) {
		case "type":
			kind, err = jsonscan.Unquote(s.Value())
		case "object":
			object = s.Value()
		}
	}
	if err = cmp.Or(err, s.Err()); err == nil && (len(kind) == 0 || len(object) == 0) {
		err = jsonscan.ErrMalformed
	}
	return kind, object, err
}
