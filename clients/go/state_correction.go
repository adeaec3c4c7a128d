package seriatim

import (
	"context"
	"encoding/json"
	"time"

	"seriatim.invalid/seriatim/seriatimadmin"
)

const correctionReadTimeMax = time.Second

// droppedBy lists the unknown fields that a correction would drop. A correction also repairs a
// state that nobody can read, so this never fails, and leaves it most of its time.
func (s *Steps[T, S, R]) droppedBy(ctx context.Context, group string, corrected []byte) []finding {
	codec, isJSON := s.states.(jsonCodec[S])
	if !isJSON {
		return nil
	}
	timeout := correctionReadTimeMax
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/4)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request := seriatimadmin.GetStateRequest{Topic: s.topic.name, Name: s.name, Group: group}
	stored, err := s.admin().GetState(ctx, request)
	if err != nil || !json.Valid(stored.State) {
		return nil
	}
	return droppedFields(stateRemainder(codec.shape, stored.State), corrected, warnUnknownCorrected)
}
