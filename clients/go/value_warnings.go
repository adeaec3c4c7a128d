package seriatim

import (
	"strings"
	"sync"
	"sync/atomic"
)

// valueWarning says how a value has changed, and what to do.
type valueWarning string

const (
	warnUnknownField valueWarning = "a step has dropped a field that its state's type does not declare; " +
		"use Steps.KeepUnknownFields, or Step.ReplaceState to drop it on purpose"
	warnUnknownInArray valueWarning = "a step has dropped an unknown field inside an array, " +
		"where KeepUnknownFields keeps none; declare the field, or use a map"
	warnUnknownInCustom valueWarning = "a step has dropped a field inside a type with its own JSON methods, " +
		"where KeepUnknownFields can't keep it; declare the field"
	warnUnknownOmitted valueWarning = "a step has dropped unknown fields with an empty struct; " +
		"remove its omitzero, so that KeepUnknownFields can keep them"
	warnUnknownCorrected valueWarning = "CorrectState has dropped a field that the state's type does not declare; " +
		"KeepUnknownFields is only for steps, so correct states with the newest type"
	warnUnknownInCodec valueWarning = "a step has dropped a field that its state's type does not declare; " +
		"KeepUnknownFields can keep it only if the states' codec is seriatim.JSON itself"
	warnInherited valueWarning = "a step has changed the kind of an object, which has kept its unknown fields; " +
		"use Step.ReplaceState if they belong to the old kind"
	warnSameField valueWarning = "one field has read several members whose names differ at most in case; " +
		"declare a field for each name"
	warnOtherCodec valueWarning = "KeepUnknownFields has no effect, since the states' codec is not seriatim.JSON"
	warnRenamed    valueWarning = "a step has changed the case of a field's name; " +
		"put the stored name into the field's json tag"
	warnNull      valueWarning = "a step has read null as a zero value; declare a pointer"
	warnRespelled valueWarning = "a step has changed a text to a number, or a number to a text; " +
		"declare a type that matches the stored form"
	warnRounded valueWarning = "a number was rounded; declare an int64 or a json.Number"
	warnCut     valueWarning = "a list was cut to the length of an array; declare a slice"
	warnUnicode valueWarning = "invalid Unicode in a text was replaced; declare a []byte for binary data"

	warnSkippedField valueWarning = "JSON leaves out a field that is unexported or ambiguous; " +
		"export or rename it, or give it the json tag '-'"
	warnEmbeddedTime  valueWarning = "JSON has only the time that a struct embeds; give that field a name"
	warnPointerMethod valueWarning = "JSON can't call the pointer methods of a map's values; " +
		"declare a map of pointers"
	warnInterface valueWarning = "JSON can't read an interface, so this state can block its group; " +
		"declare a struct, or add an UnmarshalJSON method"
)

// Stored data decides how many paths there are, and how long they are.
const valueWarningsMax, pathPartsMax, pathBytesMax = 1024, 32, 256

// finding is a warning about one place in a value.
type finding struct {
	warning valueWarning
	path    string
}

// valuePath has the names of fields. It has no map keys, since they are the users' data.
type valuePath []string

const anyKey, anyElement = "*", "[]"

func (p valuePath) finding(warning valueWarning) finding {
	path := strings.Join(p[:min(len(p), pathPartsMax)], ".")
	path = strings.ReplaceAll(path, "."+anyElement, anyElement)
	if len(path) > pathBytesMax {
		path = strings.Clone(path[:pathBytesMax])
	}
	return finding{warning, path}
}

// valueLog logs the findings about the values of a topic, or the states and replies of a
// subscription. Its zero value logs nothing.
type valueLog struct {
	client              *Client
	topic, subscription string
}

// loggedFindings belongs to a client, since a program may make new handles for each request.
type loggedFindings struct {
	set   sync.Map // Of loggedFinding.
	count atomic.Int64
}

type loggedFinding struct {
	valueLog
	finding
}

func (l valueLog) warnOnce(findings ...finding) {
	if l.client == nil {
		return
	}
	logged := &l.client.findings
	for _, f := range findings {
		if logged.count.Load() >= valueWarningsMax {
			return
		}
		if _, isKnown := logged.set.LoadOrStore(loggedFinding{l, f}, nil); isKnown {
			continue
		}
		log := l.client.log.With("topic", l.topic)
		if l.subscription != "" {
			log = log.With("subscription", l.subscription)
		}
		log.Warn("seriatim: "+string(f.warning), "path", f.path)
		if logged.count.Add(1) == valueWarningsMax {
			l.client.log.Warn("seriatim: this client logs no further warnings about values")
		}
	}
}
