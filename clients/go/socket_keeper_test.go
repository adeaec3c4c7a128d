package seriatim

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"google.golang.org/grpc/credentials/insecure"
)

func TestASocketThatIsGivenUpEndsWithAReset(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	near, err := net.Dial("tcp", listener.Addr().String())
	must(t, err)
	far, err := listener.Accept()
	must(t, err)
	defer far.Close()
	keeper := &socketKeeper{TransportCredentials: insecure.NewCredentials()}
	_, _, err = keeper.ClientHandshake(t.Context(), "", near)
	must(t, err)

	keeper.resetAtClose()
	must(t, near.Close())

	_, err = far.Read(make([]byte, 1))
	equal(t, errors.Is(err, syscall.ECONNRESET), true)
}
