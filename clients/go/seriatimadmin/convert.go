package seriatimadmin

import (
	"fmt"
	"math"
	"time"
)

// Forever is the RetryFor of a subscription that never gives up. It is the longest duration.
const Forever time.Duration = math.MaxInt64

// foreverMs stands for [Forever] in the protocol. No duration is that long.
const foreverMs = 1<<53 - 1

// encoder keeps the reason why a request can't be encoded.
type encoder struct {
	err error
}

// requireName refuses an empty name.
func requireName(e *encoder, field, name string) string {
	if name == "" {
		e.err = fmt.Errorf("the field %s is empty", field)
	}
	return name
}

// nameOrFlag lets only a flag make a name empty, since the node then acts on other things.
func nameOrFlag(e *encoder, field, name, flag string, isSet bool) string {
	if isSet == (name != "") {
		e.err = fmt.Errorf("give either the field %s or %s", field, flag)
	}
	return name
}

type milliseconds interface{ uint32 | uint64 | int64 }

// encodeDuration rounds up, because 0 means a default or "for ever".
func encodeDuration[N milliseconds](e *encoder, field string, d time.Duration) N {
	count := d.Milliseconds()
	if d%time.Millisecond > 0 {
		count++
	}
	if d == Forever && field == "RetryFor" {
		count = foreverMs
	}
	if d < 0 || int64(N(count)) != count {
		e.err = fmt.Errorf("the field %s is out of range: %v", field, d)
	}
	least := time.Millisecond
	if field == "Retention" {
		least = time.Second
	}
	if d > 0 && d < least {
		e.err = fmt.Errorf("the field %s is %v, below %v; is its unit missing?", field, d, least)
	}
	return N(count)
}

func encodeTime[N milliseconds](e *encoder, field string, t time.Time) N {
	if t.IsZero() {
		return 0
	}
	count := N(t.UnixMilli())
	if t.UnixMilli() < 0 && count > 0 {
		e.err = fmt.Errorf("the field %s is before 1970: %v", field, t)
	}
	return count
}

func decodeDuration[N milliseconds](count N) time.Duration {
	if uint64(count) > math.MaxInt64/uint64(time.Millisecond) {
		return Forever
	}
	return time.Duration(count) * time.Millisecond
}

func decodeTime[N milliseconds](count N) time.Time {
	if count == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(count))
}

func encodeAll[In, Out any](e *encoder, values []In, encode func(*In, *encoder) *Out) []*Out {
	var encoded []*Out
	for i := range values {
		encoded = append(encoded, encode(&values[i], e))
	}
	return encoded
}

func decodeAll[In, Out any](values []*In, decode func(*In) *Out) []Out {
	var decoded []Out
	for _, value := range values {
		decoded = append(decoded, *decode(value))
	}
	return decoded
}
