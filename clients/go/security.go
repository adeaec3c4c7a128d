package seriatim

import (
	"context"
	"log/slog"
	"net"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// security has the client's credentials.
type security struct {
	transport credentials.TransportCredentials
	encrypted bool
	// Nil without a token. A fixed token is in a closure too, so that no format can print it.
	tokenSource func(context.Context) (string, error)
	rotates     bool // The source might give another token next time.
}

func newSecurity(config Config, options clientOptions, log *slog.Logger) (*security, error) {
	s := &security{
		transport:   insecure.NewCredentials(),
		encrypted:   config.TLS != nil || options.tlsFiles != nil,
		tokenSource: options.tokenSource,
		rotates:     options.tokenSource != nil,
	}
	if options.tlsFiles != nil {
		reloading, err := newReloadingTLS(*options.tlsFiles, config.TLS, log)
		if err != nil {
			return nil, err
		}
		s.transport = reloading
	} else if config.TLS != nil {
		s.transport = credentials.NewTLS(config.TLS)
	}
	if config.Token != "" {
		token := strings.TrimSpace(config.Token)
		if s.rotates {
			return nil, refusal(ErrInvalidArgument, "give a token or a token source, not both")
		}
		if token == "" || !isPrintable(token) {
			return nil, refusal(ErrInvalidArgument, "a token has only printable ASCII")
		}
		s.tokenSource = func(context.Context) (string, error) { return token, nil }
	}
	if s.tokenSource != nil && !s.encrypted && !config.AllowPlainToken {
		for _, endpoint := range config.Endpoints {
			if !isLoopback(endpoint) {
				return nil, refusal(ErrInvalidArgument, "a token for %s needs TLS or AllowPlainToken",
					endpoint)
			}
		}
	}
	return s, nil
}

// token gives the token for one call, or "" if the client has none.
func (s *security) token(ctx context.Context) (string, error) {
	if s.tokenSource == nil {
		return "", nil
	}
	token, err := s.tokenSource(ctx)
	if err != nil {
		// The error's text might have a secret, so it stays out of logs and traces.
		failure := refusal(ErrUnauthenticated, "the token source has failed with a %T", err)
		failure.cause = err
		failure.transient, failure.local = true, true
		return "", failure
	}
	token = strings.TrimSpace(token)
	if token == "" || !isPrintable(token) { // The source might read a file that is being replaced.
		failure := refusal(ErrUnauthenticated, "the token source gave an empty or unprintable token")
		failure.transient, failure.local = true, true
		return "", failure
	}
	return token, nil
}

// mayRenew tells whether a new token might help after this error has ended an accepted stream.
func (s *security) mayRenew(err *Error) bool { return s.rotates && err.Code == ErrUnauthenticated }

// dialOptions allows no proxy from the environment for loopback, where a token needs no TLS.
func (s *security) dialOptions(endpoint string) []grpc.DialOption {
	var options []grpc.DialOption
	if isLoopback(endpoint) {
		options = append(options, grpc.WithNoProxy())
	}
	return options
}

func isPrintable(token string) bool {
	return !strings.ContainsFunc(token, func(r rune) bool { return r < '!' || r > '~' })
}

func isLoopback(endpoint string) bool {
	host, _, _ := net.SplitHostPort(endpoint)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
