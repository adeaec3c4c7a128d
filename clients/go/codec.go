package seriatim

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/url"
	"reflect"

	"google.golang.org/protobuf/proto"
)

// Codec turns values, states or replies into bytes and back. Many goroutines use it at once.
//
// After an error of Decode, a worker rejects the message, or parks the group of the state. But if
// the bytes are not to blame, the error counts like a handler's. That holds for the errors of a
// network, a file or a context, for [Postpone], and for one that wraps [ErrCodecUnavailable].
type Codec[T any] interface {
	Encode(value T) ([]byte, error)
	Decode(data []byte) (T, error)
}

// ErrCodecUnavailable is for a [Codec] that can't work now, for example without its schema.
var ErrCodecUnavailable = errors.New("the codec is unavailable")

// JSON gives the codec of [encoding/json]. If T or *T has a method `Validate() error`, the codec
// calls it before it encodes a value, and after it has decoded one. The call then fails with
// [ErrInvalidMessage] or [ErrDecode], which wraps the method's error.
//
// It also reads what other languages write for the same value, such as 3.0 or "3" for an integer.
// A value stays exactly as it is, or the codec fails with the field's path. So it refuses to read a
// number that a float would round, and to write an unexported field that is not zero.
func JSON[T any]() Codec[T] { return jsonCodec[T]{jsonType: jsonTypeOf(reflect.TypeFor[T]())} }

// Text gives the codec that stores a string as it is.
func Text() Codec[string] { return textCodec{} }

// Bytes gives the codec that stores bytes as they are.
func Bytes() Codec[[]byte] { return bytesCodec{} }

// None gives the codec for steps that have no states, or no replies.
func None() Codec[struct{}] { return noneCodec{} }

// Protobuf gives the codec for a generated message type, such as Protobuf[*shoppb.Order]().
func Protobuf[T proto.Message]() Codec[T] { return protobufCodec[T]{} }

type textCodec struct{}

func (textCodec) Encode(value string) ([]byte, error) { return []byte(value), nil }
func (textCodec) Decode(data []byte) (string, error)  { return string(data), nil }

type bytesCodec struct{}

func (bytesCodec) Encode(value []byte) ([]byte, error) { return value, nil }
func (bytesCodec) Decode(data []byte) ([]byte, error)  { return data, nil }

type noneCodec struct{}

func (noneCodec) Encode(struct{}) ([]byte, error) { return nil, nil }
func (noneCodec) Decode([]byte) (struct{}, error) { return struct{}{}, nil }

type protobufCodec[T proto.Message] struct{}

// Encode is deterministic, because the repeat of a send with an id must have the same bytes.
func (protobufCodec[T]) Encode(value T) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(value)
}

func (protobufCodec[T]) Decode(data []byte) (T, error) {
	var sample T
	value := sample.ProtoReflect().New().Interface().(T)
	return value, proto.Unmarshal(data, value)
}

// encode and decode name the thing in the error of a codec.
func encode[T any](codec Codec[T], what string, value T) ([]byte, error) {
	data, err := codec.Encode(value)
	if err != nil {
		return nil, refusal(ErrInvalidMessage, "the %s can't be encoded: %w", what, err)
	}
	return data, nil
}

func decode[T any](codec Codec[T], what string, data []byte) (T, error) {
	value, err := codec.Decode(data)
	if err != nil {
		var zero T
		return zero, decodeError(what, err)
	}
	return value, nil
}

func decodeError(what string, cause error) error {
	return refusal(ErrDecode, "the %s can't be decoded: %w", what, cause)
}

// undecodable gives a handler's error for an error of decode. The signal is Reject or Park.
func undecodable(err error, signal func(error) error) error {
	if blamesBytes(errors.Unwrap(err)) {
		return signal(err)
	}
	return err
}

// blamesBytes tells whether a codec would fail for these bytes at any time, and not for all bytes.
func blamesBytes(err error) bool {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && mismatch.Type != nil {
		switch mismatch.Type.Kind() {
		case reflect.Chan, reflect.Func, reflect.Interface, reflect.Complex64, reflect.Complex128:
			return false // No JSON fits such a field.
		}
	}
	if failure, ok := errors.AsType[*Error](err); ok && failure.Retryable() {
		return false
	}
	_, isPostponed := postponement(err)
	_, isOfFile := errors.AsType[*fs.PathError](err)
	isUnavailable := errors.Is(err, ErrCodecUnavailable) || errors.Is(err, context.Canceled)
	return !(isPostponed || isOfNetwork(err) || isOfFile || isUnavailable)
}

// isOfNetwork does not go by [net.Error] alone, since the errors of parsers implement it too.
func isOfNetwork(err error) bool {
	_, isOfSocket := errors.AsType[*net.OpError](err)
	_, isOfDNS := errors.AsType[*net.DNSError](err)
	request, hasURL := errors.AsType[*url.Error](err)
	other, mayTimeOut := errors.AsType[net.Error](err) // The deadline of a context is one too.
	return isOfSocket || isOfDNS || hasURL && request.Op != "parse" || mayTimeOut && other.Timeout()
}
