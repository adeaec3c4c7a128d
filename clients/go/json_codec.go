package seriatim

import (
	"encoding/json"
	"errors"
	"reflect"
)

type jsonCodec[T any] struct {
	*jsonType
	log valueLog
}

// withLog gives the codec that a handle uses. Only the JSON codec has warnings.
func withLog[T any](codec Codec[T], log valueLog) Codec[T] {
	if c, isJSON := codec.(jsonCodec[T]); isJSON {
		c.log = log
		return c
	}
	return codec
}

// Encode gives exactly the bytes of encoding/json. The repeat of a send with an id needs the same
// bytes, also after an upgrade.
func (c jsonCodec[T]) Encode(value T) ([]byte, error) {
	if err := validate(&value); err != nil {
		return nil, err
	}
	data, err := json.Marshal(&value)
	if err != nil {
		return nil, err
	}
	c.log.warnOnce(c.unstored...)
	if hasReplacedText(data) {
		c.log.warnOnce(finding{warning: warnUnicode})
	}
	return data, nil
}

func (c jsonCodec[T]) Decode(data []byte) (T, error) {
	value, _, err := c.read(data, false)
	return value, err
}

// read gives a remainder only for the state of a step.
func (c jsonCodec[T]) read(data []byte, isState bool) (value T, rest *remainder, err error) {
	err = json.Unmarshal(data, &value)
	if err != nil && !json.Valid(data) {
		return value, nil, err
	}
	checksText := hasInvalidUnicode(data)
	if err != nil || isState || checksText || c.mayLose {
		in := inspection{isState: isState, respells: err != nil, checksText: checksText}
		in.data = data
		rest = in.value(c.shape, false)
		if in.edited != nil {
			value = *new(T)
			err = json.Unmarshal(in.result(), &value)
		}
		if err != nil {
			return value, nil, err
		}
		c.log.warnOnce(in.findings...)
	}
	err = validate(&value)
	return value, rest, err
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
