// Package rpc is what the generated admin calls need from the client.
package rpc

import (
	"context"

	"google.golang.org/protobuf/proto"
)

// Method describes one call of the protocol.
type Method struct {
	Name       string // The full gRPC name.
	Repeatable bool   // A repeat after an unknown outcome does no harm.
}

// Caller makes calls with the client's connection, credentials, retries and errors.
type Caller interface {
	// Call makes a call with one response.
	Call(ctx context.Context, method Method, request, response proto.Message) error

	// Stream passes each response to yield, until that returns false or the stream ends. The
	// responses have the type of the sample.
	Stream(ctx context.Context, method Method, request, sample proto.Message,
		yield func(proto.Message) bool) error

	// Refuse makes the error for a request that can't be sent.
	Refuse(reason error) error
}
