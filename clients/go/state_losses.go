package seriatim

import (
	"encoding/json"
	"reflect"

	"google.golang.org/protobuf/proto"
)

// stateRemainder takes valid JSON.
func stateRemainder(s *shape, state []byte) *remainder {
	in := inspection{isState: true}
	in.data = state
	return in.value(s, false)
}

// droppedFields lists the unknown fields that are lost if exactly this JSON is stored.
func droppedFields(rest *remainder, written []byte, warning valueWarning) (dropped []finding) {
	mergeState(written, rest, false, func(findings ...finding) {
		for _, f := range findings {
			switch f.warning {
			case warnUnknownField, warnUnknownInArray, warnUnknownInCustom, warnUnknownOmitted:
				dropped = addFinding(dropped, finding{warning, f.path})
			}
		}
	})
	return dropped
}

// droppedByCodec is for a codec of the application that stores the JSON of S, as a wrapper of
// [JSON] can. It finds nothing in other bytes, or if the codec has its own names for the fields.
func droppedByCodec[S any](stored, written []byte) []finding {
	if _, isProtobuf := any(*new(S)).(proto.Message); isProtobuf {
		return nil
	}
	s := jsonTypeOf(reflect.TypeFor[S]()).shape
	if s.kind != shapeStruct && s.kind != shapeMap && s.kind != shapeList || !json.Valid(stored) {
		return nil
	}
	rest := stateRemainder(s, stored)
	if rest == nil || !json.Valid(written) || stateRemainder(s, written) != nil {
		return nil
	}
	return droppedFields(rest, written, warnUnknownInCodec)
}
