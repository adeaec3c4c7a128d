package seriatim

import (
	"encoding/json"
	"reflect"
	"slices"
)

// inspection compares valid JSON with the type that reads it. Its methods pass one value each, and
// give the value's remainder. That is nil in the usual case, and always outside a step's state.
type inspection struct {
	jsonEditor
	isState    bool
	respells   bool // It edits what encoding/json refuses.
	checksText bool
	path       [pathPartsMax]string
	depth      int
	findings   []finding // What the reading itself changes.
}

func (in *inspection) here(warning valueWarning, names ...string) finding {
	return valuePath(append(in.path[:min(in.depth, pathPartsMax)], names...)).finding(warning)
}

func (in *inspection) warn(warning valueWarning) {
	in.findings = addFinding(in.findings, in.here(warning))
}

// child inspects a field, a map's value or an element.
func (in *inspection) child(f *structField) *remainder {
	if in.depth < pathPartsMax {
		in.path[in.depth] = f.name
	}
	in.depth++
	var rest *remainder
	if in.isState && in.peek() == 'n' && losesNull(f) {
		in.next()
		rest = &remainder{lost: []finding{in.here(warnNull)}}
	} else {
		rest = in.value(f.shape, f.isQuoted)
	}
	if rest != nil && f.mayBeOmitted && f.goType.Kind() == reflect.Struct && rest.hasUnknown() {
		rest.ifOmitted = []finding{in.here(warnUnknownOmitted)}
	}
	in.depth--
	return rest
}

func losesNull(f *structField) bool {
	switch f.goType.Kind() {
	case reflect.Pointer, reflect.Interface, reflect.Map, reflect.Slice:
		return false
	}
	return !f.mayBeOmitted && (!f.shape.readsItself || f.shape.kind == shapeTime)
}

func (in *inspection) value(s *shape, isQuoted bool) *remainder {
	switch first := in.peek(); {
	case first == '{' && s.kind == shapeStruct && !s.readsItself:
		return in.object(s)
	case first == '{' && (s.kind == shapeMap || s.kind == shapeUntyped):
		return in.entries(s)
	case first == '[' && (s.kind == shapeList || s.kind == shapeUntyped):
		return in.elements(s)
	case first == '{' || first == '[':
		return in.custom(s)
	}
	return in.scalar(s, isQuoted)
}

func (in *inspection) object(s *shape) (rest *remainder) {
	start := in.at
	isRead := make([]bool, len(s.fields.inOrder))
	in.enter()
	for position := 0; in.more(); position++ {
		memberStart := in.at
		name := unquoted(in.next())
		f := s.fields.find(name, position)
		if f == nil {
			in.next()
			if in.isState {
				rest = rest.orNew()
				member := unknownMember{name: string(name), data: in.data[memberStart:in.at]}
				member.path = in.here(warnUnknownField, member.name).path
				rest.unknown = append(rest.unknown, member)
			}
			continue
		}
		if isRead[f.index] {
			in.findings = addFinding(in.findings, in.here(warnSameField, f.name))
		}
		isRead[f.index] = true
		rest = rest.with(f.name, in.child(f))
		if in.isState && f.name != string(name) && !s.writesItself {
			rest = rest.orNew()
			rest.lost = addFinding(rest.lost, in.here(warnRenamed, f.name))
		}
	}
	if rest != nil && s.writesItself { // The members that it computes are its own.
		written := membersOf(rewritten(s.goType, in.data[start:in.at]))
		rest.unknown = slices.DeleteFunc(rest.unknown, func(m unknownMember) bool { return written[m.name] != nil })
	}
	if rest != nil && slices.ContainsFunc(s.fields.inOrder, (*structField).namesKind) && rest.hasUnknown() {
		rest.kinds, rest.path = kindsOf(s, in.data[start:in.at]), in.here(warnInherited).path
	}
	return rest
}

func kindsOf(s *shape, object []byte) map[string]string {
	kinds, members := map[string]string{}, jsonScanner{data: object}
	for members.enter(); members.more(); {
		name, value := unquoted(members.next()), members.next()
		if value[0] != '"' && !startsNumber(value) {
			continue // An object or null names no kind, and Go can write it differently.
		}
		if f := s.fields.find(name, 0); f != nil && f.namesKind() {
			kinds[f.name] = string(unquoted(value))
		}
	}
	return kinds
}

func (in *inspection) entries(s *shape) (rest *remainder) {
	entry := s.elementAsField(anyKey)
	for in.enter(); in.more(); {
		key := in.next()
		if in.checksText && hasInvalidUnicode(key) {
			in.warn(warnUnicode)
		}
		if child := in.child(&entry); child != nil {
			rest = rest.with(writtenKey(s.goType.Key(), key), child)
		}
	}
	return rest
}

// writtenKey gives a map's key as Go writes it. For example, a UUID can change its case.
func writtenKey(t reflect.Type, key []byte) string {
	if t != reflect.TypeFor[string]() {
		set := reflect.MapOf(t, reflect.TypeFor[bool]())
		for name := range membersOf(rewritten(set, []byte("{"+string(key)+":true}"))) {
			return name
		}
	}
	return string(unquoted(key))
}

func (in *inspection) elements(s *shape) *remainder {
	element, count := s.elementAsField(anyElement), 0
	var lost []finding
	for in.enter(); in.more(); count++ {
		lost = in.child(&element).addLosses(lost)
	}
	if s.goType.Kind() == reflect.Array && count > s.goType.Len() {
		in.warn(warnCut)
	}
	return remainderOf(lost)
}

func (s *shape) elementAsField(name string) structField {
	if s.kind == shapeUntyped {
		return structField{name: name, shape: s, goType: s.goType}
	}
	return structField{name: name, shape: s.element, goType: s.goType.Elem()}
}

// custom handles a type with its own UnmarshalJSON. That may convert a member that the struct does
// not declare, so nothing is put back. Only writing the value again shows what the type drops.
func (in *inspection) custom(s *shape) *remainder {
	data := in.next()
	if !in.isState || !s.readsItself || s.goType == reflect.TypeFor[json.RawMessage]() {
		return nil
	}
	if s.kind == shapeStruct && data[0] == '{' {
		plain := inspection{isState: true}
		plain.data = data
		if plain.object(&shape{fields: s.fields}) == nil {
			return nil // The struct declares all members.
		}
	}
	var before, after any
	if json.Unmarshal(data, &before) != nil || json.Unmarshal(rewritten(s.goType, data), &after) != nil {
		return nil
	}
	if !lacksMembers(before, after) {
		return nil
	}
	return remainderOf([]finding{in.here(warnUnknownInCustom)}) // The names could be map keys.
}

func lacksMembers(before, after any) bool {
	switch before := before.(type) {
	case map[string]any:
		written, _ := after.(map[string]any)
		for name, value := range before {
			if value != nil && (written[name] == nil || lacksMembers(value, written[name])) {
				return true
			}
		}
	case []any:
		written, _ := after.([]any)
		for i := range min(len(before), len(written)) {
			if lacksMembers(before[i], written[i]) {
				return true
			}
		}
	}
	return false
}

func membersOf(object []byte) (members map[string]json.RawMessage) {
	_ = json.Unmarshal(object, &members) // Other values have none.
	return members
}

func (in *inspection) scalar(s *shape, isQuoted bool) *remainder {
	value := in.next()
	switch {
	case value[0] == 'n':
		return nil
	case s.kind == shapeFloat && isRounded(unquoted(value), s.goType.Bits()),
		s.kind == shapeUntyped && startsNumber(value) && isRounded(value, 64):
		in.warn(warnRounded)
	case in.checksText && !s.readsItself && hasInvalidUnicode(value):
		in.warn(warnUnicode)
	}
	if in.respells {
		if spelled := goSpelling(value, s.kind, isQuoted); spelled != nil && !slices.Equal(spelled, value) {
			in.replace(in.at-len(value), in.at, spelled)
		}
	}
	if respell := storedSpelling(value, s.kind, isQuoted); respell != nil && in.isState {
		return &remainder{respell: respell, path: in.here(warnRespelled).path}
	}
	return nil
}
