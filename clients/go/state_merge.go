package seriatim

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
	"slices"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// stateReading is a stored JSON state that its type writes with other bytes. So it may have fields
// that the type does not know. Nil: a new state is stored as it is.
type stateReading[S any] struct {
	codec        Codec[S]
	stored, read []byte
	err          error // Why the type can't write what it has read.
}

// readState decodes a state, and encodes it again before a handler can change it.
func readState[S any](codec Codec[S], stored []byte) (state S, reading *stateReading[S], err error) {
	own, isJSON := codec.(jsonCodec[S])
	if isJSON {
		state, err = own.parse(stored)
	} else {
		state, err = codec.Decode(stored)
	}
	if err != nil || !isJSON && !startsContainer(stored) {
		return state, nil, err
	}
	read, readErr := rewrite(codec, state)
	switch {
	case readErr == nil && bytes.Equal(read, stored):
		return state, nil, nil
	case isJSON:
		err = own.checkRead(stored)
	case !json.Valid(stored):
		return state, nil, nil
	}
	return state, &stateReading[S]{codec, slices.Clone(stored), slices.Clone(read), readErr}, err
}

// encodeState also refuses a state that the JSON codec writes, and can't read.
func encodeState[S any](codec Codec[S], state S) ([]byte, error) {
	data, err := encode(codec, "state", state)
	if own, isJSON := codec.(jsonCodec[S]); err == nil && isJSON && own.hasInterface {
		if err := own.checkRead(data); err != nil {
			return nil, refusal(ErrInvalidMessage, "the state could not be read again: %w", err)
		}
	}
	return data, err
}

// rewrite encodes a value that has just been decoded, so the JSON codec needs no checks.
func rewrite[S any](codec Codec[S], state S) ([]byte, error) {
	if _, isJSON := codec.(jsonCodec[S]); isJSON {
		return json.Marshal(&state)
	}
	return codec.Encode(state)
}

func startsContainer(data []byte) bool {
	data = bytes.TrimLeft(data, " \t\r\n")
	return len(data) > 0 && (data[0] == '{' || data[0] == '[')
}

func isContainer(data []byte) bool { return startsContainer(data) && json.Valid(data) }

// hasGeneratedValue tells whether the type reads the stored state differently each time.
func (r *stateReading[S]) hasGeneratedValue() bool {
	if r == nil || r.err != nil || !isContainer(r.read) {
		return false
	}
	_, again, err := r.reread(r.stored)
	return err == nil && !bytes.Equal(again, r.read)
}

func (r *stateReading[S]) reread(text []byte) (state S, written []byte, err error) {
	if state, err = r.codec.Decode(slices.Clone(text)); err == nil {
		written, err = rewrite(r.codec, state)
	}
	return state, slices.Clone(written), err
}

// merge gives the bytes to store for a new state. They keep what the type does not know.
func (r *stateReading[S]) merge(ctx context.Context, calls *mergeCalls, state []byte) ([]byte, error) {
	if r == nil || len(state) == 0 || len(state) > stepValueBytesMax { // The node refuses a larger one.
		return state, nil
	}
	read, err := r.read, r.err
	if own, isJSON := r.codec.(jsonCodec[S]); isJSON && err == nil {
		var forms storedForms
		if forms, err = own.formsOf(r.stored); err == nil && forms != nil {
			read, state, err = forms.apply(own.shape, read, state)
		}
	}
	if err != nil {
		return nil, refusal(ErrInvalidMessage, "the new state can't keep the stored fields: %w", err)
	}
	if bytes.Equal(read, r.stored) || !startsContainer(r.stored) || !isContainer(read) || !isContainer(state) {
		return state, nil
	}
	for verdicts := []bool(nil); ; {
		result, err := calls.merge(ctx, &pb.StateMerge{Stored: r.stored, Read: read, State: state, Verdicts: verdicts})
		switch {
		case err != nil:
			return nil, err
		case result.Problem != "":
			return nil, refusal(ErrInvalidMessage, "%s", result.Problem)
		case result.Last && bytes.Equal(result.State, state):
			return state, nil
		}
		isAlike, err := r.readsAlike(result.State, state)
		if err != nil && !blamesBytes(err) { // A false verdict would drop a field.
			return nil, decodeError("merged state", err)
		}
		if isAlike && result.Last {
			return result.State, nil
		}
		verdicts = append(verdicts, isAlike)
	}
}

// readsAlike tells whether the type reads a text as the same value as the step's own state.
func (r *stateReading[S]) readsAlike(text, own []byte) (bool, error) {
	state, written, err := r.reread(text)
	if err != nil || bytes.Equal(written, own) {
		return err == nil, err
	}
	ownState, ownWritten, err := r.reread(own)
	// A codec that encrypts writes other bytes each time.
	return err == nil && (bytes.Equal(written, ownWritten) || reflect.DeepEqual(state, ownState)), err
}
