package seriatim

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

func TestNoFormatPrintsTheToken(t *testing.T) {
	config := Config{Endpoints: []string{"localhost:1"}, Token: "secret"}
	client, err := Open(config)
	must(t, err)
	var text bytes.Buffer
	for _, value := range []any{config, &config, client, client.transport, client.security} {
		fmt.Fprintf(&text, "%v %+v %#v", value, value, value)
	}
	slog.New(slog.NewJSONHandler(&text, nil)).Info("", "config", config)
	equal(t, strings.Contains(text.String(), "secret"), false)
}

// Open dials nothing, so this host gets no call.
func TestOnlyTrafficToAnotherHostMayUseAProxy(t *testing.T) {
	const remote, local = "node.invalid:1", "127.0.0.1:1"
	refusesProxy := func(config *tls.Config, endpoint, token string) bool {
		client, err := Open(Config{
			Endpoints: []string{endpoint}, TLS: config, Token: token, AllowPlainToken: true,
		})
		must(t, err)
		return len(client.security.dialOptions(endpoint)) == 1
	}
	got := []bool{
		refusesProxy(nil, local, "t"), refusesProxy(&tls.Config{}, local, ""),
		refusesProxy(&tls.Config{}, remote, "t"), refusesProxy(nil, remote, "t"),
	}
	equal(t, got, []bool{true, true, false, false})

	source := WithTokenSource(func(context.Context) (string, error) { return "t", nil })
	_, err := Open(Config{Endpoints: []string{remote}}, source)
	failsWith(t, err, ErrInvalidArgument, NotApplied)
	_, err = Open(Config{Endpoints: []string{local}, Token: "t"}, source)
	failsWith(t, err, ErrInvalidArgument, NotApplied)
}

func TestEachCallAsksTheTokenSourceAndReplacesTheCallersHeader(t *testing.T) {
	tokens := make(chan []string, 2)
	n := startNode(t, func(n *fakeNode) {
		n.createTopic = func(ctx context.Context) error {
			tokens <- metadata.ValueFromIncomingContext(ctx, "authorization")
			return nil
		}
	})
	var token atomic.Value
	var failures atomic.Int32
	topic := NewTopic(n.open(WithTokenSource(func(context.Context) (string, error) {
		if failures.Add(1) == 1 {
			return "", errors.New("the vault is busy")
		}
		return token.Load().(string), nil
	})), "t", Text())
	ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "for another service")
	for _, want := range []string{"first", "second"} {
		token.Store(want + "\n")
		must(t, topic.Create(ctx, TopicConfig{}))
		equal(t, receive(t, tokens), []string{"Bearer " + want})
	}
}

func TestAWorkerTriesANewTokenOnceAfterItsOwnIsRevoked(t *testing.T) {
	n := startNode(t)
	client := n.open(WithTokenSource(func(context.Context) (string, error) { return "t", nil }))
	ended := errorInBackground(func() error {
		return client.Work(t.Context(), anyWorker, func(context.Context, *Task) error { return nil })
	})
	s := receive(t, n.streams)
	s.heartbeat()
	s.end <- refuse(s.Context(), codes.Unauthenticated, ErrUnauthenticated)
	s = receive(t, n.streams)
	s.end <- refuse(s.Context(), codes.Unauthenticated, ErrUnauthenticated)
	failsWith(t, receive(t, ended), ErrUnauthenticated, NotApplied)
}

func newAuthority(t *testing.T) ([]byte, *x509.CertPool) {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	text, pool := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), x509.NewCertPool()
	pool.AppendCertsFromPEM(text)
	return text, pool
}

func TestTLSFilesAreReadAgainAndTheLastGoodOnesStay(t *testing.T) {
	files := TLSFiles{CAFile: filepath.Join(t.TempDir(), "ca.pem")}
	log := slog.New(slog.DiscardHandler)
	_, err := newReloadingTLS(files, nil, log)
	failsWith(t, err, ErrInvalidArgument, NotApplied)

	first, firstPool := newAuthority(t)
	second, secondPool := newAuthority(t)
	must(t, os.WriteFile(files.CAFile, first, 0o600))
	reloading, err := newReloadingTLS(files, nil, log)
	must(t, err)
	for _, broken := range [][]byte{nil, append(bytes.Clone(second), first[:50]...)} {
		must(t, os.WriteFile(files.CAFile, broken, 0o600))
		equal(t, reloading.current().RootCAs.Equal(firstPool), true)
	}
	must(t, os.WriteFile(files.CAFile, second, 0o600))
	equal(t, reloading.current().RootCAs.Equal(secondPool), true)
}

func TestTheMetadataForOtherServicesStaysWithTheCaller(t *testing.T) {
	n := startNode(t)
	ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "for another service")
	topic := NewTopic(n.open(), "t", JSON[int]())
	go topic.Describe(ctx)
	lines(topic.Read(ctx, ReadOptions{Group: "a"}))
	for range 2 {
		equal(t, metadata.ValueFromIncomingContext(receive(t, n.others).ctx, "authorization"), nil)
	}
}

func TestACallThatGivesUpWrapsTheErrorOfTheTokenSourceWithoutItsText(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	sealed := errors.New("client_secret=1")
	client := startNode(t).open(WithTokenSource(func(context.Context) (string, error) {
		cancel()
		return "", sealed
	}))
	_, err := client.Topics(ctx)
	equal(t, failsWith(t, err, ErrCanceled, NotApplied).Last.Code, ErrUnauthenticated)
	equal(t, errors.Is(err, sealed) && !strings.Contains(err.Error(), "secret"), true)
}
