package seriatim

import (
	"context"
	"io"
	"net"
	"net/url"
	"testing"
)

func TestAnInvalidAddressIsNoFailureOfTheNetwork(t *testing.T) {
	badURL := &url.Error{Op: "parse", Err: url.EscapeError("%")}
	for _, err := range []error{badURL, &net.ParseError{}, &net.AddrError{}} {
		equal(t, blamesBytes(err), true)
	}
	for _, err := range []error{
		&url.Error{Op: "Get", Err: io.EOF}, &net.OpError{Err: io.EOF}, &net.DNSError{},
		context.DeadlineExceeded,
	} {
		equal(t, blamesBytes(err), false)
	}
}
