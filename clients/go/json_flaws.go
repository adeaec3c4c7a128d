package seriatim

import (
	"bytes"
	"reflect"

	"google.golang.org/protobuf/proto"
)

// findFlaws lists the parts of a type that don't come back from JSON, whatever their values are.
func (t *jsonType) findFlaws(s *shape, path valuePath, seen map[*shape]bool) {
	if seen[s] {
		return
	}
	seen[s] = true
	switch {
	case s.writesItself || s.readsItself:
		if writesOnlyItsTime(s) {
			t.unstored = append(t.unstored, path.finding(warnEmbeddedTime))
		}
	case s.kind == shapeOther && s.goType.Kind() == reflect.Interface:
		t.unread = append(t.unread, path.finding(warnInterface))
	case s.kind == shapeList:
		t.findFlaws(s.element, append(path, anyElement), seen)
	case s.kind == shapeMap:
		if needsAddress(s.goType.Elem(), s.element) {
			t.unstored = append(t.unstored, path.finding(warnPointerMethod))
		}
		t.findFlaws(s.element, append(path, anyKey), seen)
	case s.kind == shapeStruct:
		if !reflect.PointerTo(s.goType).Implements(reflect.TypeFor[proto.Message]()) {
			for _, name := range s.fields.skipped {
				t.unstored = append(t.unstored, append(path, name).finding(warnSkippedField))
			}
		}
		for _, f := range s.fields.inOrder {
			t.findFlaws(f.shape, append(path, f.name), seen)
		}
	}
}

// writesOnlyItsTime finds a struct that has got its MarshalJSON from an embedded time.Time.
func writesOnlyItsTime(s *shape) bool {
	if len(s.fields.inOrder) == 0 {
		return false
	}
	embedded, _ := s.goType.FieldByName("Time")
	sample := []byte(`"2001-02-03T04:05:06Z"`)
	return embedded.Anonymous && bytes.Equal(rewritten(s.goType, sample), sample)
}

// needsAddress tells whether a value is written by a method of its pointer, as a big.Int is.
func needsAddress(declared reflect.Type, s *shape) bool {
	if declared != s.goType {
		return false
	}
	if s.writesItself {
		return !marshals(declared)
	}
	for _, f := range s.fields.inOrder {
		// A field with a higher rank is embedded, perhaps through a pointer.
		if f.rank < 2 && needsAddress(f.goType, f.shape) {
			return true
		}
	}
	return false
}
