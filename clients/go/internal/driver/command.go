package main

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"time"

	"seriatim.invalid/seriatim"
)

type object = map[string]any

// command has the fields of all commands.
type command struct {
	ID                         int
	Op                         string
	Topic, Subscription, Group string
	HasGroup                   bool `json:"-"`
	JSON                       bool
	TimeoutMs                  int64

	// Connecting.
	Endpoints                              []string
	Token, TokenFile, CAFile, ProducerName string
	SendTimeoutMs                          int64
	BufferBytes                            int

	// Sending and calling.
	Values                     []string
	Value, SendID, Traceparent string
	ExpectedSequence           *uint64
	Headers                    map[string]string
	Timers                     []timer
	Wait, Independent          bool
	Receipt                    receipt

	// Working.
	Concurrency, MessagesPerTask, Batch int
	TaskTimeoutMs, StopTimeoutMs        int64
	Steps, IgnoresCancel, Fast          bool

	// Finishing a task.
	Task, DoneMessages           int
	Outcome, Reason, CallAddress string
	CallGroup                    string
	PostponeMs                   int64
	State, Reply                 *string
	Emits                        []struct{ Topic, Group, Value string }
	Wrapped, Replaces            bool

	// Values.
	Name, Shape string

	// Reading.
	From, Position string
	Resets         bool
	FromMs         *int64
	After          *struct{ RouteEpoch, Sequence uint64 }
	Last, Follow   *int

	// Administering.
	Partitions         int
	Prefix, Resolution string
	Sequence, UpTo     uint64
	RetryFor           any // Milliseconds, or "forever".
	RetentionMs        int64
}

// UnmarshalJSON tells an empty group from a missing one.
func (c *command) UnmarshalJSON(data []byte) error {
	type fields command
	var given struct{ Group *string }
	err := errors.Join(json.Unmarshal(data, (*fields)(c)), json.Unmarshal(data, &given))
	c.HasGroup = given.Group != nil
	return err
}

// receipt is a seriatim.SendResult with the names of the driver protocol.
type receipt struct {
	Group      string `json:"group"`
	Partition  uint32 `json:"partition"`
	Offset     uint64 `json:"offset"`
	Sequence   uint64 `json:"sequence"`
	RouteEpoch uint64 `json:"routeEpoch"`
	Duplicate  bool   `json:"duplicate"`
}

type timer struct {
	Name, Value    string
	AfterMs, AtMs  int64
	Cancel, Shared bool
	Headers        map[string]string
}

func (t timer) typed() seriatim.Timer[string] {
	typed := seriatim.Timer[string]{After: milliseconds(t.AfterMs), Value: t.Value, Headers: t.Headers}
	if t.AtMs != 0 {
		typed.At = time.UnixMilli(t.AtMs)
	} else if t.AfterMs == 0 {
		typed.At = time.Now()
	}
	return typed
}

func (c command) context() (context.Context, context.CancelFunc) {
	if c.TimeoutMs == 0 {
		return context.WithCancel(context.Background())
	}
	return context.WithTimeout(context.Background(), milliseconds(c.TimeoutMs))
}

func (c command) codec() seriatim.Codec[string] {
	if c.JSON {
		return numberCodec{seriatim.JSON[number]()}
	}
	return seriatim.Text()
}

func (c command) retryFor() time.Duration {
	if c.RetryFor == "forever" {
		return seriatim.Forever
	}
	count, _ := c.RetryFor.(float64)
	return milliseconds(int64(count))
}

// milliseconds gives the longest duration for a count that does not fit.
func milliseconds(count int64) time.Duration {
	return time.Duration(min(count, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}

type number struct {
	N int64 `json:"n"`
}

// numberCodec passes the driver's texts through the client's JSON codec.
type numberCodec struct{ codec seriatim.Codec[number] }

func (c numberCodec) Encode(text string) ([]byte, error) {
	var value number
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		return nil, err
	}
	return c.codec.Encode(value)
}

func (c numberCodec) Decode(data []byte) (string, error) {
	value, err := c.codec.Decode(data)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(value)
	return string(text), err
}
