package seriatim

import (
	"cmp"
	"encoding/json"
	"errors"
	"reflect"
)

type jsonCodec[T any] struct{ *jsonType }

// Encode gives exactly the bytes of encoding/json. The repeat of a send with an id needs the same
// bytes, also after an upgrade.
func (c jsonCodec[T]) Encode(value T) ([]byte, error) {
	if err := validate(&value); err != nil {
		return nil, err
	}
	data, err := json.Marshal(&value)
	if err != nil || c.mayOmit || hasReplacedText(data) {
		err = cmp.Or(checkWritten(reflect.ValueOf(&value), c.shape, make(valuePath, 0, 8), 0), err)
	}
	if err != nil {
		return nil, err
	}
	return data, nil
}

func (c jsonCodec[T]) Decode(data []byte) (T, error) {
	value, err := c.parse(data)
	if err == nil {
		err = c.checkRead(data)
	}
	return value, err
}

// parse also reads the forms of other languages. It does not check that the value is exact.
func (c jsonCodec[T]) parse(data []byte) (value T, err error) {
	err = json.Unmarshal(data, &value)
	if err != nil && json.Valid(data) {
		value, data = *new(T), c.respelled(data)
		if err = json.Unmarshal(data, &value); err != nil {
			err = cmp.Or(c.findMisfit(data), err)
		}
	}
	if err == nil {
		err = validate(&value)
	}
	return value, err
}

func validate[T any](value *T) error {
	type validator interface{ Validate() error }
	if v, ok := any(value).(validator); ok {
		return v.Validate()
	}
	v, ok := any(*value).(validator) // T is a pointer or an interface.
	if !ok {
		return nil
	}
	if pointer := reflect.ValueOf(v); pointer.Kind() == reflect.Pointer && pointer.IsNil() {
		return errors.New("the value is null")
	}
	return v.Validate()
}
