package seriatim

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	pb "seriatim.invalid/seriatim/seriatimpb"
)

// Record is a stored message with its decoded value.
type Record[T any] struct {
	Group      string // Empty for a message without a group.
	Value      T
	Key        []byte
	Headers    map[string]string // Nil without headers. A name that repeats has its last value.
	Partition  uint32
	Offset     uint64      // The position in the partition, from 0.
	Sequence   uint64      // The position in the group, from 1.
	RouteEpoch uint64      // See [Position].
	Timestamp  time.Time   // When the broker has stored it. Count a step's deadlines from here.
	Timer      *FiredTimer // The timer that has sent it, or nil.

	// Missed counts the messages just before this one that retention or a deletion has removed.
	// Only the read of one group sets it.
	Missed uint64
}

// Position gives the message's place in its group, for [FromAfter].
func (r Record[T]) Position() Position { return Position{r.RouteEpoch, r.Sequence} }

// place sets the fields that come from the task.
func (r *Record[T]) place(task *pb.Task, at int) {
	r.Partition = task.Partition
	r.Offset = valueAt(task.Offsets, at)
	r.Sequence = valueAt(task.Sequences, at)
	r.RouteEpoch = task.Token.GetRouteEpoch()
	r.Timestamp = time.UnixMilli(valueAt(task.TimestampsMs, at))
}

// fill sets the fields that come from the message itself. After an error, only the value is
// missing.
func (r *Record[T]) fill(codec Codec[T], m *pb.Message) error {
	r.Group, r.Key = m.MessageGroup, m.Key
	if len(m.Headers) > 0 {
		r.Headers = decodeHeaders(m.Headers)
		r.Timer = firedTimer(r.Headers)
		if r.Timer != nil {
			keepTimerParts(r.Timer, timerParts(r.Headers, m.Value))
		}
	}
	var err error
	r.Value, err = decode(codec, "message", m.Value)
	return err
}

// Position is a message's place in its group. A group that has ended begins at sequence 1 again, in
// a higher route epoch.
type Position struct {
	RouteEpoch uint64
	Sequence   uint64
}

// String gives a text such as "5:17", for example as the id of a server-sent event.
func (p Position) String() string {
	return strconv.FormatUint(p.RouteEpoch, 10) + ":" + strconv.FormatUint(p.Sequence, 10)
}

// ParsePosition reads the text of [Position.String].
func ParsePosition(text string) (Position, error) {
	epochText, sequenceText, _ := strings.Cut(text, ":")
	epoch, epochErr := strconv.ParseUint(epochText, 10, 53)
	sequence, sequenceErr := strconv.ParseUint(sequenceText, 10, 53)
	if epochErr != nil || sequenceErr != nil {
		return Position{}, refusal(ErrInvalidArgument, "%.100q is not a position such as 5:17", text)
	}
	return Position{epoch, sequence}, nil
}

// MarshalText gives the text of [Position.String].
func (p Position) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText reads it.
func (p *Position) UnmarshalText(text []byte) error {
	parsed, err := ParsePosition(string(text))
	if err == nil {
		*p = parsed
	}
	return err
}

// FencingToken tells a newer lease of a group from an older one. To protect a database, store the
// token with each write, and refuse a write if you have seen a higher token for the group.
type FencingToken [4]uint64

// Compare gives -1, 0 or +1 if the token is older than, equal to or newer than the other one.
func (t FencingToken) Compare(other FencingToken) int { return slices.Compare(t[:], other[:]) }

// String gives 64 hexadecimal digits. The text of a newer token sorts after that of an older one.
func (t FencingToken) String() string {
	var data []byte
	for _, number := range t {
		data = binary.BigEndian.AppendUint64(data, number)
	}
	return hex.EncodeToString(data)
}

// MarshalText gives the text of [FencingToken.String].
func (t FencingToken) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads it.
func (t *FencingToken) UnmarshalText(text []byte) error {
	data, err := hex.DecodeString(string(text))
	if err != nil || len(data) != 8*len(t) {
		return refusal(ErrInvalidArgument, "%.100q is not a fencing token", text)
	}
	for i := range t {
		t[i] = binary.BigEndian.Uint64(data[8*i:])
	}
	return nil
}
