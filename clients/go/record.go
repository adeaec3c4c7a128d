package seriatim

import (
	"encoding/binary"
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"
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

	mark    string // A part of a timer's id.
	history string // Only in a read. See FetchResponse.history.
}

// Position gives the message's place in its group, for [FromAfter].
func (r Record[T]) Position() Position {
	position := Position{RouteEpoch: r.RouteEpoch, Sequence: r.Sequence}
	if r.history != "" {
		position.origin = ":" + strconv.FormatInt(r.Timestamp.UnixMilli(), 10) + ":" + r.history
	}
	return position
}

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
		r.mark = r.markOf(r.Headers, m.Value)
	}
	var err error
	r.Value, err = decode(codec, "message", m.Value)
	return err
}

// Position is a message's place in its group. A group that has ended begins at sequence 1 again, in
// a higher route epoch. Keep the whole value, or its text: the position of a message that you have
// read also lets the node recognize a restore.
type Position struct {
	RouteEpoch uint64
	Sequence   uint64

	origin string // Empty, or the rest of the text, from its second colon on.
}

// String gives a text that begins like "5:17", for example as the id of a server-sent event.
func (p Position) String() string {
	return decimal(p.RouteEpoch) + ":" + decimal(p.Sequence) + p.origin
}

// ParsePosition reads the text of [Position.String].
func ParsePosition(text string) (Position, error) {
	isOfPartition, position, ok := parsePosition(text)
	if !ok || isOfPartition {
		return Position{}, refusal(ErrInvalidArgument, "%.100q is not a position such as 5:17", text)
	}
	return position, nil
}

var positionPattern = regexp.MustCompile(`^(p?)(\d{1,16}):(\d{1,16})(:(\d{1,16})(?::[0-9a-f]{1,32})?)?$`)

// parsePosition also reads the position of a partition. Its two numbers are the partition and the
// next offset.
func parsePosition(text string) (isOfPartition bool, position Position, ok bool) {
	parts := positionPattern.FindStringSubmatch(text)
	if parts == nil {
		return false, Position{}, false
	}
	first, _ := strconv.ParseUint(parts[2], 10, 64)
	second, _ := strconv.ParseUint(parts[3], 10, 64)
	stamp, _ := strconv.ParseUint(parts[5], 10, 64) // A missing time stamp gives 0.
	return parts[1] == "p", Position{first, second, parts[4]}, max(first, second, stamp) <= wireNumberMax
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
