package controlapi

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"syscall"

	"cnmsql.co/operator/instance/storage/file"
)

// sockets are the manager's listening sockets. They stay open across an exec, so that no connection is refused.
type sockets struct {
	mu     sync.Mutex
	byPort map[int]net.Listener
}

// listen returns the inherited socket of a port, or a new one.
func (s *sockets) listen(ctx context.Context, host string, port int) (net.Listener, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byPort[port] == nil {
		address := net.JoinHostPort(host, strconv.Itoa(port))
		socket, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
		if err != nil {
			return nil, fmt.Errorf("listening on %s: %w", address, err)
		}
		s.byPort[port] = socket
	}
	return s.byPort[port], nil
}

func (s *sockets) descriptors() map[int]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[int]int{}
	for port, socket := range s.byPort {
		if c, ok := socket.(syscall.Conn); ok {
			out[port] = file.Descriptor(c)
		}
	}
	return out
}

func (s *sockets) inherit(descriptors map[int]int) error {
	for port, fd := range descriptors {
		f := file.Inherit(fd, "socket")
		socket, err := net.FileListener(f)
		_ = f.Close() // the listener has a duplicate
		if err != nil {
			return fmt.Errorf("taking over port %d: %w", port, err)
		}
		s.byPort[port] = socket
	}
	return nil
}
