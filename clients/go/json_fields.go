package seriatim

import (
	"reflect"
	"slices"
	"strings"
	"unicode"
)

// structFields has the fields that a struct declares in JSON, by the rules of encoding/json.
type structFields struct {
	inOrder []*structField
	byName  map[string]*structField
	skipped []*structField // JSON leaves them out.
}

type structField struct {
	name     string
	goType   reflect.Type
	shape    *shape
	index    []int // For reflect.
	rank     int   // Among the fields with one name, only a single lowest rank counts.
	position int   // In inOrder.

	isQuoted, isOmittedStruct bool
	whySkipped                string
}

func (f structField) skippedAs(problem string) *structField {
	f.whySkipped = problem
	return &f
}

func fieldsOf(t reflect.Type) structFields {
	var candidates structFields
	candidates.collect(t, nil, nil)
	fields := structFields{byName: map[string]*structField{}, skipped: candidates.skipped}
	for _, f := range candidates.inOrder {
		hides := func(other *structField) bool { return other.name == f.name && other.rank < f.rank }
		ties := func(other *structField) bool { return other != f && other.name == f.name && other.rank == f.rank }
		switch {
		case slices.ContainsFunc(candidates.inOrder, hides):
		case slices.ContainsFunc(candidates.inOrder, ties):
			fields.skipped = append(fields.skipped, f.skippedAs("is ambiguous, so JSON leaves it out; rename it"))
		default:
			f.position = len(fields.inOrder)
			fields.inOrder = append(fields.inOrder, f)
			fields.byName[f.name] = f
		}
	}
	return fields
}

// collect adds the fields of a struct that is embedded in the outer ones.
func (fields *structFields) collect(t reflect.Type, outer []reflect.Type, outerIndex []int) {
	if slices.Contains(outer, t) {
		return
	}
	for declared := range t.Fields() {
		tag, inner := declared.Tag.Get("json"), withoutPointers(declared.Type)
		words := strings.Split(tag, ",")
		name, options := words[0], words[1:]
		isNamed := name != "" && !strings.ContainsFunc(name, isInvalidInTag)
		isEmbedded := declared.Anonymous && inner.Kind() == reflect.Struct
		index := slices.Concat(outerIndex, declared.Index)
		switch {
		case tag == "-":
		case isEmbedded && !isNamed:
			fields.collect(inner, append(outer, t), index)
		case isEmbedded || declared.IsExported():
			f := &structField{name: name, goType: declared.Type, index: index, rank: 2 * len(outer)}
			if !isNamed {
				f.name, f.rank = declared.Name, f.rank+1
			}
			isScalar := inner.Kind() <= reflect.Float64 || inner.Kind() == reflect.String
			f.isQuoted = isScalar && slices.Contains(options, "string")
			f.isOmittedStruct = declared.Type.Kind() == reflect.Struct && slices.Contains(options, "omitzero")
			fields.inOrder = append(fields.inOrder, f)
		case declared.Name != "_" && holdsData(t) && holdsData(inner):
			const problem = "is unexported, so JSON leaves it out; export it, or give it the json tag '-'"
			fields.skipped = append(fields.skipped, &structField{name: declared.Name, index: index, whySkipped: problem})
		}
	}
}

func isInvalidInTag(r rune) bool {
	if r > unicode.MaxASCII {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r)
	}
	return unicode.IsControl(r) || strings.ContainsRune("\"'`\\", r)
}

// holdsData is false for locks and the like, which nobody expects in JSON.
func holdsData(t reflect.Type) bool {
	return t.Size() > 0 && t.PkgPath() != "sync" && t.Kind() != reflect.Func && t.Kind() != reflect.Chan
}

// find gives the field that reads a member, or nil. The position is the member's in its object.
func (fields *structFields) find(name []byte, position int) *structField {
	if position < len(fields.inOrder) && fields.inOrder[position].name == string(name) {
		return fields.inOrder[position] // The usual case needs no hash.
	}
	if f := fields.byName[string(name)]; f != nil {
		return f
	}
	for _, f := range fields.inOrder {
		if strings.EqualFold(f.name, string(name)) {
			return f
		}
	}
	return nil
}
