package seriatim

import "slices"

// findingsMax limits the different findings in one value.
const findingsMax = 64

// remainder is what a stored JSON value has, and the Go value that was read from it has not. Nil
// means nothing.
type remainder struct {
	unknown  []unknownMember
	children map[string]*remainder // By the name that Go writes for the field or the key.

	respell func([]byte) []byte // For a number: see storedSpelling.
	kinds   map[string]string   // For an object with unknown fields: the fields that name its kind.
	path    string              // Of that number or object.

	lost      []finding // What can't be put back, if the new state still has this value.
	ifOmitted []finding // What is lost if the new state leaves this value out.
}

type unknownMember struct {
	name, path string
	data       []byte // The name and the value, exactly as they are stored.
}

func remainderOf(lost []finding) *remainder {
	if lost == nil {
		return nil
	}
	return &remainder{lost: lost}
}

func (r *remainder) orNew() *remainder {
	if r == nil {
		return &remainder{}
	}
	return r
}

func (r *remainder) with(name string, child *remainder) *remainder {
	if child == nil {
		return r
	}
	r = r.orNew()
	if r.children == nil {
		r.children = map[string]*remainder{}
	}
	r.children[name] = child
	return r
}

func (r *remainder) hasUnknown() bool {
	for _, child := range r.children {
		if child.hasUnknown() {
			return true
		}
	}
	return len(r.unknown) > 0
}

// addLosses adds all of an array element's remainder. Nothing tells which element of the new array
// it would belong to.
func (r *remainder) addLosses(lost []finding) []finding {
	if r == nil {
		return lost
	}
	for _, f := range r.lost {
		lost = addFinding(lost, f)
	}
	for _, member := range r.unknown {
		lost = addFinding(lost, finding{warnUnknownInArray, member.path})
	}
	if r.respell != nil {
		lost = addFinding(lost, finding{warnRespelled, r.path})
	}
	for _, child := range r.children {
		lost = child.addLosses(lost)
	}
	return lost
}

func addFinding(findings []finding, f finding) []finding {
	if len(findings) >= findingsMax || slices.Contains(findings, f) {
		return findings
	}
	return append(findings, f)
}
