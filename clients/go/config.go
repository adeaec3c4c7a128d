package seriatim

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
)

// Config says how to reach a cluster. Its text form and its own log value leave out the token. Its
// JSON has the token, also if a JSON logger prints a struct that has a Config.
type Config struct {
	Endpoints       []string     // The host:port of nodes or proxies. The client dials no others.
	TLS             *tls.Config  // Nil: no encryption. An empty value trusts the system's roots.
	Token           string       // From `seriatim token create`.
	AllowPlainToken bool         // Lets the token travel without TLS to other hosts.
	Logger          *slog.Logger // Gets outages and unseen failures. Default: slog.Default().
}

// String describes the configuration without its credentials.
func (c Config) String() string {
	return fmt.Sprintf("{Endpoints:%v TLS:%t Token:%t}", c.Endpoints, c.TLS != nil, c.Token != "")
}

// GoString keeps the credentials out of the format %#v.
func (c Config) GoString() string { return "seriatim.Config" + c.String() }

// LogValue keeps the credentials out of structured logs.
func (c Config) LogValue() slog.Value { return slog.StringValue(c.String()) }

// ClientOption is an option of [Open].
type ClientOption func(*clientOptions) error

type clientOptions struct {
	tokenSource func(context.Context) (string, error)
	tlsFiles    *TLSFiles
	tracer      Tracer
}

// WithTokenSource takes the token from a function, in place of Config.Token. The client asks it for
// each call and each stream, from many goroutines, so it should cache. After an error of the
// source, the client retries until the call's time is over. The call's error then wraps the
// source's error, but does not have its text.
func WithTokenSource(source func(ctx context.Context) (string, error)) ClientOption {
	return func(o *clientOptions) error {
		if source == nil || o.tokenSource != nil {
			return refusal(ErrInvalidArgument, "give WithTokenSource once, with a function")
		}
		o.tokenSource = source
		return nil
	}
}

// WithTLSFiles turns TLS on, and reads the files again for each new connection. While a file is
// missing or invalid, the client keeps the last good ones. Other settings come from Config.TLS.
func WithTLSFiles(files TLSFiles) ClientOption {
	return func(o *clientOptions) error {
		if o.tlsFiles != nil {
			return refusal(ErrInvalidArgument, "give WithTLSFiles once, with all files")
		}
		o.tlsFiles = &files
		return nil
	}
}

// WithTracer reports sends, calls and handlers to a tracer, such as that of the module
// seriatimotel.
func WithTracer(tracer Tracer) ClientOption {
	return func(o *clientOptions) error {
		if tracer == nil || o.tracer != nil {
			return refusal(ErrInvalidArgument, "give WithTracer once, with a tracer")
		}
		o.tracer = tracer
		return nil
	}
}
