package seriatim

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

// storedForms has, by path, how a stored state spells the fields that Go would write in another
// way. A new state gets the same spelling, so that the worker that wrote the stored one can read it.
type storedForms map[string]*storedForm

type storedForm struct {
	path    valuePath
	name    []byte              // In another case. Nil: as Go writes it.
	respell func([]byte) []byte // See storedSpelling.

	// A struct with omitzero has unknown fields, which vanish with it when it becomes zero.
	mayVanish        bool
	present, omitted int // How many more such structs the new state has than the old one.
}

// formsOf fails if no single spelling of a name would keep all stored ones.
func (t *jsonType) formsOf(stored []byte) (_ storedForms, err error) {
	w, forms := newWalk(stored), storedForms{}
	here := func() *storedForm {
		key := w.path.String()
		if forms[key] == nil {
			forms[key] = &storedForm{path: slices.Clone(w.path)}
		}
		return forms[key]
	}
	w.name = func(name []byte, f *structField, _ bool) {
		if f != nil && f.name != string(unquoted(name)) {
			here().name = slices.Clone(name)
		}
	}
	w.leaf = func(value []byte, s *shape, isQuoted bool) {
		if respell := storedSpelling(value, s.kind, isQuoted); respell != nil {
			here().respell = respell
		}
	}
	w.end = func(f *structField, _, hasUnknown bool) {
		if f.isOmittedStruct && hasUnknown {
			here().mayVanish = true
		}
	}
	w.value(t.shape, false)
	if len(forms) == 0 {
		return nil, nil
	}
	w.at, w.end = 0, nil
	w.name = func(name []byte, f *structField, _ bool) {
		form := forms[w.path.String()]
		if f != nil && form != nil && form.name != nil && !bytes.Equal(unquoted(name), unquoted(form.name)) {
			err = cmp.Or(err, w.path.problem("is stored under names that differ in case; replace the state"))
		}
	}
	w.value(t.shape, false)
	return forms, err
}

// apply spells two states that Go has written. It fails if a struct has vanished between them.
func (forms storedForms) apply(s *shape, read, state []byte) (_, _ []byte, err error) {
	read, state = forms.spell(s, read, -1), forms.spell(s, state, +1)
	for _, key := range slices.Sorted(maps.Keys(forms)) {
		if form := forms[key]; form.mayVanish && form.present < 0 && form.omitted > 0 {
			err = cmp.Or(err, form.path.problem("has become zero, so its unknown fields would be lost; "+
				"remove its omitzero, or declare a pointer and set that to nil"))
		}
	}
	return read, state, err
}

func (forms storedForms) spell(s *shape, data []byte, weight int) []byte {
	w := newWalk(data)
	w.name = func(name []byte, f *structField, _ bool) {
		if form := forms[w.path.String()]; f != nil && form != nil && form.name != nil {
			w.replaceLast(name, form.name)
		}
	}
	w.leaf = func(value []byte, _ *shape, _ bool) {
		if form := forms[w.path.String()]; form != nil && form.respell != nil {
			w.replaceLast(value, form.respell(value))
		}
	}
	w.end = func(_ *structField, isPresent, _ bool) {
		if form := forms[w.path.String()]; form != nil && isPresent {
			form.present += weight
		} else if form != nil {
			form.omitted += weight
		}
	}
	w.value(s, false)
	return w.result()
}
