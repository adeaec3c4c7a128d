package seriatim

import (
	"bytes"
	"encoding"
	"encoding/json"
	"math/big"
	"reflect"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
)

// shape says how encoding/json reads a Go type. Shapes can form cycles, and never change once
// built.
type shape struct {
	kind    shapeKind
	goType  reflect.Type // Without its pointers.
	element *shape       // Of a list, a map or an untyped value.
	fields  structFields

	readsItself, writesItself bool // The type has its own methods for JSON or text.
}

type shapeKind int

const (
	shapeOther shapeKind = iota
	shapeStruct
	shapeMap
	shapeList
	shapeUntyped
	shapeInterface // With methods.
	shapeBool      // From here on, the kinds are scalars that only the standard library reads.
	shapeText
	shapeBytes
	shapeInteger
	shapeFloat
	shapeDecimal
	shapeTime
	shapeDuration
)

// jsonType has what the JSON codec knows about a type.
type jsonType struct {
	shape        *shape
	mayOmit      bool // The JSON of some values lacks a part.
	hasInterface bool
}

var jsonTypes sync.Map // From reflect.Type to *jsonType.

func jsonTypeOf(t reflect.Type) *jsonType {
	if known, ok := jsonTypes.Load(t); ok {
		return known.(*jsonType)
	}
	shapes := shapeSet{}
	made := &jsonType{shape: shapes.of(t)}
	for part, s := range shapes {
		made.hasInterface = made.hasInterface || part.Kind() == reflect.Interface
		needsAddress := s.writesItself && !marshals(part)
		made.mayOmit = made.mayOmit || made.hasInterface || needsAddress || s.masksText() || s.fields.skipped != nil
	}
	jsonTypes.Store(t, made)
	return made
}

type shapeSet map[reflect.Type]*shape

func (set shapeSet) of(t reflect.Type) *shape {
	t = withoutPointers(t)
	if known := set[t]; known != nil {
		return known
	}
	s := &shape{goType: t, readsItself: unmarshals(reflect.PointerTo(t))}
	s.writesItself = marshals(reflect.PointerTo(t))
	s.kind = kindOf(t, s.readsItself)
	set[t] = s
	switch s.kind {
	case shapeUntyped:
		s.element = s
	case shapeMap, shapeList:
		s.element = set.of(t.Elem())
	case shapeStruct:
		s.fields = fieldsOf(t)
		for _, f := range s.fields.inOrder {
			f.shape = set.of(f.goType)
		}
		if s.writesItself || s.readsItself || reflect.PointerTo(t).Implements(reflect.TypeFor[proto.Message]()) {
			s.fields.skipped = s.hiddenByTime() // Its own code looks after the other fields.
		}
	}
	return s
}

// hiddenByTime gives the fields of a struct that has got its MarshalJSON from an embedded time.Time.
func (s *shape) hiddenByTime() (hidden []*structField) {
	embedded, _ := s.goType.FieldByName("Time")
	sample := []byte(`"2001-02-03T04:05:06Z"`)
	if !embedded.Anonymous || !bytes.Equal(rewritten(s.goType, sample), sample) {
		return nil
	}
	for _, f := range s.fields.inOrder {
		if !slices.Equal(f.index, embedded.Index) {
			hidden = append(hidden, f.skippedAs("is lost, since its struct embeds a time.Time; give that time a name"))
		}
	}
	return hidden
}

// masksText is true for a string type that writes itself, and can't read itself, as a secret does.
func (s *shape) masksText() bool { return s.kind == shapeText && s.writesItself }

func (s *shape) newValue() any { return reflect.New(s.goType).Interface() }

func kindOf(t reflect.Type, readsItself bool) shapeKind {
	switch t {
	case reflect.TypeFor[time.Time]():
		return shapeTime
	case reflect.TypeFor[time.Duration]():
		return shapeDuration
	case reflect.TypeFor[json.Number]():
		return shapeDecimal
	case reflect.TypeFor[big.Int]():
		return shapeInteger
	}
	switch kind := t.Kind(); {
	case kind == reflect.Struct:
		return shapeStruct
	case readsItself:
		return shapeOther
	case kind == reflect.Map:
		return shapeMap
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && !unmarshals(reflect.PointerTo(t.Elem())):
		return shapeBytes
	case kind == reflect.Slice || kind == reflect.Array:
		return shapeList
	case kind == reflect.Interface && t.NumMethod() == 0:
		return shapeUntyped
	case kind == reflect.Interface:
		return shapeInterface
	case kind == reflect.Bool:
		return shapeBool
	case kind == reflect.String:
		return shapeText
	case reflect.Int <= kind && kind <= reflect.Uintptr:
		return shapeInteger
	case kind == reflect.Float32 || kind == reflect.Float64:
		return shapeFloat
	}
	return shapeOther
}

func withoutPointers(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer && t.Elem() != t {
		t = t.Elem()
	}
	return t
}

func unmarshals(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Unmarshaler]()) ||
		t.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

func marshals(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[json.Marshaler]()) ||
		t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// rewritten gives what a type writes after it has read this JSON, or nil if it fails.
func rewritten(t reflect.Type, data []byte) (written []byte) {
	defer func() { _ = recover() }() // The program itself may never write this value.
	value := reflect.New(t).Interface()
	if json.Unmarshal(data, value) == nil {
		written, _ = json.Marshal(value)
	}
	return written
}
