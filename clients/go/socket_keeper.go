package seriatim

import (
	"context"
	"net"
	"sync/atomic"

	"google.golang.org/grpc/credentials"
)

// socketKeeper remembers the newest socket of a link. It takes the place of the credentials,
// because a dialer of our own would turn off gRPC's use of HTTP proxies.
type socketKeeper struct {
	credentials.TransportCredentials
	socket atomic.Pointer[net.TCPConn]
}

func (k *socketKeeper) ClientHandshake(
	ctx context.Context, authority string, conn net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	if socket, ok := conn.(*net.TCPConn); ok {
		k.socket.Store(socket)
	}
	return k.TransportCredentials.ClientHandshake(ctx, authority, conn)
}

// resetAtClose keeps the system from delivering unsent requests after the socket is closed.
func (k *socketKeeper) resetAtClose() {
	if socket := k.socket.Load(); socket != nil {
		_ = socket.SetLinger(0) // It fails only if the socket is closed already.
	}
}
