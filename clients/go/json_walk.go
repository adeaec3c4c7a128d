package seriatim

import "reflect"

// jsonWalk goes through valid JSON beside the type that reads it. Only the function leaf is needed.
type jsonWalk struct {
	jsonEditor
	path valuePath // Of the value, or of the field, that a function gets.

	// leaf gets each value without declared parts, after the walk has passed it.
	leaf func(value []byte, s *shape, isQuoted bool)
	// name gets the name of each declared field, and each key of a map. For a key, f is nil.
	name func(name []byte, f *structField, isRepeated bool)
	// end gets each field of a struct after its object.
	end func(f *structField, isPresent, hasUnknown bool)
	// cut gets a list that is too long for its array.
	cut func()

	entersCustom bool // Otherwise a struct with its own UnmarshalJSON is a leaf.
	unknownCount int
}

func newWalk(data []byte) *jsonWalk {
	w := &jsonWalk{path: make(valuePath, 0, 4)}
	w.data = data
	return w
}

func (w *jsonWalk) value(s *shape, isQuoted bool) {
	switch first := w.peek(); {
	case first == '{' && s.kind == shapeStruct && (!s.readsItself || w.entersCustom):
		w.object(s)
	case first == '{' && (s.kind == shapeMap || s.kind == shapeUntyped):
		w.entries(s)
	case first == '[' && (s.kind == shapeList || s.kind == shapeUntyped):
		w.elements(s)
	default:
		w.leaf(w.next(), s, isQuoted)
	}
}

func (w *jsonWalk) push(name string) { w.path = append(w.path, name) }
func (w *jsonWalk) pop()             { w.path = w.path[:len(w.path)-1] }

func (w *jsonWalk) object(s *shape) {
	seen := make([]struct{ isPresent, hasUnknown bool }, len(s.fields.inOrder))
	w.enter()
	for position := 0; w.more(); position++ {
		name := w.next()
		f := s.fields.find(unquoted(name), position)
		if f == nil {
			w.next()
			w.unknownCount++
			continue
		}
		w.push(f.name)
		if w.name != nil {
			w.name(name, f, seen[f.position].isPresent)
		}
		before := w.unknownCount
		w.value(f.shape, f.isQuoted)
		seen[f.position].isPresent, seen[f.position].hasUnknown = true, w.unknownCount > before
		w.pop()
	}
	for i := 0; w.end != nil && i < len(seen); i++ {
		w.push(s.fields.inOrder[i].name)
		w.end(s.fields.inOrder[i], seen[i].isPresent, seen[i].hasUnknown)
		w.pop()
	}
}

func (w *jsonWalk) entries(s *shape) {
	w.push(anyKey)
	for w.enter(); w.more(); {
		if key := w.next(); w.name != nil {
			w.name(key, nil, false)
		}
		w.value(s.element, false)
	}
	w.pop()
}

func (w *jsonWalk) elements(s *shape) {
	count := 0
	w.push(anyElement)
	for w.enter(); w.more(); count++ {
		w.value(s.element, false)
	}
	w.pop()
	if w.cut != nil && s.goType.Kind() == reflect.Array && count > s.goType.Len() {
		w.cut()
	}
}
