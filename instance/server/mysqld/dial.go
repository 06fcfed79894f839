package mysqld

import (
	"context"
	"fmt"
	"net"
	"syscall"
)

// Dial connects to the server's Unix socket. The connection fails as soon as the server is killed. A killed process keeps
// its sockets open while it waits for a stalled disk, so each query would otherwise run into its timeout.
func (s *Supervisor) Dial(ctx context.Context, network, socket string) (net.Conn, error) {
	if s.State().Killed {
		return nil, fmt.Errorf("mysqld was killed: %w", syscall.ECONNREFUSED)
	}
	conn, err := (&net.Dialer{}).DialUnix(ctx, network, nil, &net.UnixAddr{Net: network, Name: socket})
	if err != nil {
		return nil, err
	}
	open, closed := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		if _, err := s.Await(open, func(st State) bool { return st.Killed }); err == nil {
			_ = conn.Close()
		}
	}()
	return serverConn{conn, closed}, nil
}

type serverConn struct {
	*net.UnixConn
	closed context.CancelFunc
}

func (c serverConn) Close() error {
	c.closed()
	return c.UnixConn.Close()
}
