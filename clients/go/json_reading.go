package seriatim

import (
	"bytes"
	"cmp"
	"encoding/json"
	"regexp"
)

const (
	hasBadText    = "has invalid Unicode; declare a []byte for binary data"
	hasLongNumber = "has a number that a float would round; declare an int64 or a json.Number"
)

var finerThanNanoseconds = regexp.MustCompile(`[.,]\d{9}0*[1-9]`)

// checkRead fails if the type, which has read this JSON, can't hold one of its values exactly.
func (t *jsonType) checkRead(data []byte) (err error) {
	w, checksText := newWalk(data), hasInvalidUnicode(data)
	fail := func(text string) {
		if err == nil {
			err = w.path.problem(text)
		}
	}
	w.cut = func() { fail("has more elements than its array; declare a slice") }
	w.name = func(name []byte, f *structField, isRepeated bool) {
		if isRepeated {
			fail("would read several members whose names differ at most in case; declare a field for each name")
		} else if f == nil && checksText && hasInvalidUnicode(name) {
			fail(hasBadText)
		}
	}
	w.leaf = func(value []byte, s *shape, _ bool) {
		switch {
		case value[0] == 'n':
		case value[0] == '{' && s.kind == shapeStruct:
			err = cmp.Or(err, checkCustom(value, s, w.path))
		case s.kind == shapeInterface:
			fail("is an interface, which JSON can't read; declare a struct, or add an UnmarshalJSON method")
		case s.kind == shapeTime && finerThanNanoseconds.Match(value):
			fail("has a time that is finer than nanoseconds; declare a string")
		case roundsNumber(s, value):
			fail(hasLongNumber)
		case checksText && !s.readsItself && hasInvalidUnicode(value):
			fail(hasBadText)
		}
	}
	w.value(t.shape, false)
	return err
}

// checkCustom is for a struct with its own UnmarshalJSON, which may read a member in any way. So a
// suspect value counts only if the struct writes it back as encoding/json would have changed it.
func checkCustom(object []byte, s *shape, path valuePath) (err error) {
	w, checksText := newWalk(object), hasInvalidUnicode(object)
	w.path, w.entersCustom = path, true
	var written []byte
	w.leaf = func(value []byte, part *shape, _ bool) {
		text := hasLongNumber
		if checksText && hasInvalidUnicode(value) {
			text = hasBadText
		} else if !roundsNumber(part, value) {
			return
		}
		if written == nil {
			written = rewritten(s.goType, object)
		}
		changed := rewritten(part.goType, value)
		if err == nil && changed != nil && bytes.Contains(written, changed) && !bytes.Contains(written, value) {
			err = w.path.problem(text)
		}
	}
	w.value(s, false)
	return err
}

func roundsNumber(s *shape, value []byte) bool {
	return s.kind == shapeFloat && isRounded(unquoted(value), s.goType.Bits()) ||
		s.kind == shapeUntyped && startsNumber(value) && isRounded(value, 64)
}

// respelled rewrites the values of other languages that encoding/json refuses.
func (t *jsonType) respelled(data []byte) []byte {
	w := newWalk(data)
	w.leaf = func(value []byte, s *shape, isQuoted bool) {
		if spelled := goSpelling(value, s.kind, isQuoted); spelled != nil {
			w.replaceLast(value, spelled)
		}
	}
	w.value(t.shape, false)
	return w.result()
}

// findMisfit names the scalar that encoding/json has refused. That package often gives no path, and
// it quotes the value.
func (t *jsonType) findMisfit(data []byte) (err error) {
	w := newWalk(data)
	w.leaf = func(value []byte, s *shape, isQuoted bool) {
		if isQuoted && s.kind != shapeText {
			value = unquoted(value)
		}
		if err == nil && s.kind >= shapeBool && json.Unmarshal(value, s.newValue()) != nil {
			err = w.path.problem("does not fit the type " + s.goType.String())
		}
	}
	w.value(t.shape, false)
	return err
}
