package seriatim

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"unicode/utf8"
)

// encoding/json reads 10,000 levels, and each can have an interface and a pointer.
const jsonDepthMax = 30_000

const plainDepthMax = 8

// checkWritten fails if a part of the value would not come back from its JSON.
func checkWritten(v reflect.Value, s *shape, path valuePath, depth int) error {
	if depth > jsonDepthMax {
		return path[:min(len(path), 1)].problem("is nested too deeply, or contains itself")
	}
	if v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() {
			return nil
		}
		if v.Kind() == reflect.Interface {
			if isPlain(v.Interface(), plainDepthMax) {
				return nil
			}
			s = jsonTypeOf(v.Elem().Type()).shape
		}
		return checkWritten(v.Elem(), s, path, depth+1)
	}
	for _, f := range s.fields.skipped {
		if part, err := v.FieldByIndexErr(f.index); err == nil && !part.IsZero() {
			return append(path, f.name).problem(f.whySkipped)
		}
	}
	switch {
	case s.writesItself:
		return checkMarshaler(v, s, path)
	case v.Kind() == reflect.String && !utf8.ValidString(v.String()):
		return path.problem(hasBadText)
	case v.CanFloat() && (math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0)):
		return path.problem("is not a finite number, which JSON needs")
	case s.kind == shapeList:
		path = append(path, anyElement)
		for i := range v.Len() {
			if err := checkWritten(v.Index(i), s.element, path, depth+1); err != nil {
				return err
			}
		}
	case s.kind == shapeMap:
		path = append(path, anyKey)
		for key, entry := range v.Seq2() {
			if key.Kind() == reflect.String && !utf8.ValidString(key.String()) {
				return path.problem(hasBadText)
			}
			if err := checkWritten(entry, s.element, path, depth+1); err != nil {
				return err
			}
		}
	case s.kind == shapeStruct:
		for _, f := range s.fields.inOrder {
			if part, err := v.FieldByIndexErr(f.index); err == nil {
				if err := checkWritten(part, f.shape, append(path, f.name), depth+1); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// isPlain tells, without the cost of reflection, whether a value is as encoding/json decodes it.
func isPlain(value any, depthLeft int) bool {
	switch value := value.(type) {
	case nil, bool:
		return true
	case float64:
		return !math.IsNaN(value) && !math.IsInf(value, 0)
	case string:
		return utf8.ValidString(value)
	case []any:
		return depthLeft > 0 && !slices.ContainsFunc(value, func(part any) bool { return !isPlain(part, depthLeft-1) })
	case map[string]any:
		for key, part := range value {
			if depthLeft == 0 || !utf8.ValidString(key) || !isPlain(part, depthLeft-1) {
				return false
			}
		}
		return true
	}
	return false
}

// checkMarshaler is for a value with its own MarshalJSON or MarshalText.
func checkMarshaler(v reflect.Value, s *shape, path valuePath) error {
	if s.kind == shapeTime || !v.CanInterface() {
		return nil
	}
	pointer := reflect.New(v.Type())
	pointer.Elem().Set(v)
	written := marshalled(pointer.Interface())
	switch {
	case written == nil:
	case !v.CanAddr() && !marshals(v.Type()) && !bytes.Equal(written, marshalled(v.Interface())):
		return path.problem("needs a method of its pointer, which JSON can't call here; declare a pointer")
	case hasReplacedText(written) && !hasReplacedText(rewritten(s.goType, written)):
		return path.problem(hasBadText)
	case s.masksText() && string(unquoted(written)) != v.String():
		return path.problem("is written as another text, and has no method that reads it back; declare a string")
	}
	return nil
}

// marshalled gives nil for a failure. The program itself may never write this value.
func marshalled(value any) (written []byte) {
	defer func() { _ = recover() }()
	written, _ = json.Marshal(value)
	return written
}
