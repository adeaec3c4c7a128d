package seriatim

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"

	"google.golang.org/grpc/credentials"
)

// TLSFiles names PEM files. See [WithTLSFiles].
type TLSFiles struct {
	CAFile   string // The authorities to trust. Empty: those of Config.TLS, or of the system.
	CertFile string // The client's certificate. Empty: none.
	KeyFile  string // The certificate's private key.
}

// load gives a copy of the base with the present content of the files.
func (f TLSFiles) load(base *tls.Config) (*tls.Config, error) {
	config := base.Clone()
	if f.CAFile != "" {
		text, err := os.ReadFile(f.CAFile)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) || endsWithinBlock(text) {
			return nil, fmt.Errorf("%s has no certificate, or is cut off", f.CAFile)
		}
	}
	if f.CertFile != "" || f.KeyFile != "" {
		certificate, err := tls.LoadX509KeyPair(f.CertFile, f.KeyFile)
		if err != nil {
			return nil, errors.Join(errors.New("the certificate or its key is not valid"), err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config, nil
}

func endsWithinBlock(text []byte) bool {
	for {
		block, rest := pem.Decode(text)
		if block == nil {
			return strings.Contains(string(rest), "-----BEGIN")
		}
		text = rest
	}
}

// reloadingTLS reads its files for each handshake, since gRPC also reconnects by itself.
type reloadingTLS struct {
	credentials.TransportCredentials // Only describes the protocol.

	files TLSFiles
	base  *tls.Config
	log   *slog.Logger

	mu       sync.Mutex
	lastGood *tls.Config
	failing  bool
}

func newReloadingTLS(files TLSFiles, base *tls.Config, log *slog.Logger) (*reloadingTLS, error) {
	if base == nil {
		base = &tls.Config{}
	}
	config, err := files.load(base)
	if err != nil {
		return nil, refusal(ErrInvalidArgument, "the TLS files can't be used: %w", err)
	}
	r := &reloadingTLS{files: files, base: base.Clone(), log: log, lastGood: config}
	r.TransportCredentials = credentials.NewTLS(config)
	return r, nil
}

func (r *reloadingTLS) ClientHandshake(
	ctx context.Context, authority string, conn net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.current()).ClientHandshake(ctx, authority, conn)
}

func (r *reloadingTLS) Clone() credentials.TransportCredentials { return r }

func (r *reloadingTLS) current() *tls.Config {
	r.mu.Lock()
	defer r.mu.Unlock()
	config, err := r.files.load(r.base)
	if err == nil {
		r.lastGood = config
	} else if !r.failing {
		r.log.Warn("seriatim: the TLS files can't be used, so the earlier ones stay", "error", err)
	}
	r.failing = err != nil
	return r.lastGood
}
