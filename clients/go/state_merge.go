package seriatim

import "slices"

// mergeState puts the remainder of the stored state into the new one, and warns of what is lost. It
// uses up the remainder.
func mergeState(state []byte, rest *remainder, keepsUnknown bool, warn func(...finding)) []byte {
	m := stateMerge{keepsUnknown: keepsUnknown, warn: warn}
	m.data = state
	m.value(rest)
	return m.result()
}

type stateMerge struct {
	jsonEditor
	keepsUnknown bool
	warn         func(...finding)
}

func (m *stateMerge) value(rest *remainder) {
	if rest == nil {
		m.next()
		return
	}
	if m.peek() == '{' {
		m.warn(rest.lost...)
		m.object(rest)
		return
	}
	value := m.next()
	if string(value) == "null" || string(value) == "[]" {
		return // The handler has removed it.
	}
	m.warn(rest.lost...)
	if rest.respell != nil {
		m.replace(m.at-len(value), m.at, rest.respell(value))
	}
}

func (m *stateMerge) object(rest *remainder) {
	isEmpty := true
	for m.enter(); m.more(); isEmpty = false {
		name := unquoted(m.next())
		// A MarshalJSON method can write any name.
		rest.unknown = slices.DeleteFunc(rest.unknown, func(u unknownMember) bool { return u.name == string(name) })
		if kind, isKind := rest.kinds[string(name)]; isKind && m.keepsUnknown {
			if ahead := m.jsonScanner; string(unquoted(ahead.next())) != kind {
				m.warn(finding{warnInherited, rest.path})
			}
		}
		m.value(rest.children[string(name)])
		delete(rest.children, string(name))
	}
	for _, omitted := range rest.children {
		m.warn(omitted.ifOmitted...)
	}
	end := m.at - 1
	for i, member := range rest.unknown {
		if !m.keepsUnknown {
			m.warn(finding{warnUnknownField, member.path})
			continue
		}
		if i > 0 || !isEmpty {
			m.replace(end, end, []byte(","))
		}
		m.replace(end, end, member.data)
	}
}
