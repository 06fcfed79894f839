package mysqld

import (
	"errors"
	"net"
	"path/filepath"
	"syscall"
	"testing"
)

func TestConnectionsFailOnceTheServerIsKilled(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	silent, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	s := NewSupervisor(SupervisorOptions{})
	s.process = &Process{}
	conn, err := s.Dial(t.Context(), "unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	s.update(func(*State) { s.process.killed.Store(true) })
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("reading: %v", err)
	}
	if _, err := s.Dial(t.Context(), "unix", socket); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("connecting: %v", err)
	}
}
