package seriatim

import (
	"encoding"
	"encoding/json"
	"math/big"
	"reflect"
	"sync"
	"time"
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
	shapeBool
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
	shape    *shape
	mayLose  bool      // Some part of it can round a number, cut a list, or read two members as one.
	unstored []finding // The parts that encoding/json leaves out.
	unread   []finding // The parts that it writes and can't read.
}

var jsonTypes sync.Map // From reflect.Type to *jsonType.

func jsonTypeOf(t reflect.Type) *jsonType {
	if known, ok := jsonTypes.Load(t); ok {
		return known.(*jsonType)
	}
	shapes := shapeSet{}
	made := &jsonType{shape: shapes.of(t)}
	for part, s := range shapes {
		isArray := s.kind == shapeList && part.Kind() == reflect.Array
		if s.kind == shapeFloat || s.kind == shapeUntyped || s.kind == shapeStruct || isArray {
			made.mayLose = true
		}
	}
	made.findFlaws(made.shape, nil, map[*shape]bool{})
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
	}
	return s
}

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
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return shapeBytes
	case kind == reflect.Slice || kind == reflect.Array:
		return shapeList
	case kind == reflect.Interface && t.NumMethod() == 0:
		return shapeUntyped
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
