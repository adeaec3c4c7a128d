// Package seriatimadmin has all administrative calls of a Seriatim cluster. Get its client from
// [seriatim.invalid/seriatim.Client.Admin]. For daily work, the topics and subscriptions of package
// seriatim have shorter methods.
//
// The calls share the connection, the credentials and the fail-over of that client, and fail with
// its errors. A call takes at most 30 s if its context has no deadline. A call with several
// responses gives an iterator, which ends after an error. While its node answers pings, only the
// context limits its wait for the next response.
//
// The calls and their comments are generated from the protocol, which counts in milliseconds. Here
// such a field is a [time.Duration] or a [time.Time], and the protocol's 0 is the zero value. A
// duration below 1 ms, or a retention below 1 s, is refused as a forgotten unit.
//
// An empty name is refused too. Where a call can cover all groups or all topics, its request has a
// flag for that, such as AllGroups.
package seriatimadmin

import (
	"context"
	"iter"

	"google.golang.org/protobuf/proto"
	"seriatim.invalid/seriatim/internal/rpc"
)

// Client makes administrative calls. Many goroutines can share it.
type Client struct {
	caller rpc.Caller
}

// New is for package seriatim. Applications call [seriatim.invalid/seriatim.Client.Admin].
func New(caller rpc.Caller) *Client {
	return &Client{caller: caller}
}

func call[In, Out proto.Message, Response any](
	ctx context.Context, c *Client, method rpc.Method, encode func(*encoder) In, decode func(Out) *Response,
) (*Response, error) {
	var e encoder
	in := encode(&e)
	if e.err != nil {
		return nil, c.caller.Refuse(e.err)
	}
	var sample Out
	out := sample.ProtoReflect().New().Interface()
	if err := c.caller.Call(ctx, method, in, out); err != nil {
		return nil, err
	}
	return decode(out.(Out)), nil
}

func stream[In, Out proto.Message, Response any](
	ctx context.Context, c *Client, method rpc.Method, encode func(*encoder) In, decode func(Out) *Response,
) iter.Seq2[*Response, error] {
	return func(yield func(*Response, error) bool) {
		var e encoder
		in := encode(&e)
		if e.err != nil {
			yield(nil, c.caller.Refuse(e.err))
			return
		}
		var sample Out
		err := c.caller.Stream(ctx, method, in, sample, func(out proto.Message) bool {
			return yield(decode(out.(Out)), nil)
		})
		if err != nil {
			yield(nil, err)
		}
	}
}
