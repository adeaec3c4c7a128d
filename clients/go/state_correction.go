package seriatim

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"seriatim.invalid/seriatim/seriatimadmin"
)

// corrected gives the bytes that a correction stores. If the type can't read the stored state, the
// correction is a repair, and keeps nothing.
func (s *Steps[T, S, R]) corrected(ctx context.Context, group string, state S) ([]byte, error) {
	data, err := encodeState(s.states, state)
	if _, isJSON := s.states.(jsonCodec[S]); err != nil || !isJSON && !isContainer(data) {
		return data, err
	}
	request := seriatimadmin.GetStateRequest{Topic: s.topic.name, Name: s.name, Group: group}
	stored, err := s.admin().GetState(ctx, request)
	if err != nil && !errors.Is(err, ErrRecordsDamaged) {
		return nil, asError(err).with(NotApplied)
	}
	if err != nil || len(stored.State) == 0 {
		return data, nil
	}
	data = slices.Clone(data) // The codec can use its buffer again.
	_, reading, err := readState(s.states, stored.State)
	if _, isMismatch := errors.AsType[*json.UnmarshalTypeError](err); isMismatch || err != nil && blamesBytes(err) {
		return data, nil
	}
	if err != nil {
		return nil, decodeError("state", err)
	}
	if data, err = reading.merge(ctx, s.topic.client.merges, data); err != nil {
		return nil, asError(err)
	}
	return data, nil
}
