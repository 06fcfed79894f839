package mysql

import (
	"context"
	"fmt"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/protocol"
)

// Read reads the server's state. Positions, read-only and replication come from one round trip. A GTID set that cannot be
// parsed is an error. Heartbeat writes are in none of the sets.
func (s *Server) Read(ctx context.Context) (*protocol.MySQL, error) {
	paused := s.applierPaused.Load()
	m, err := s.readUnmasked(ctx)
	if err != nil || m.Replication == nil || !paused && !s.applierPaused.Load() {
		return m, err
	}
	// A caller must see that both threads are stopped, if starting one would then discard the relay log.
	if m.Replication.SQLErrno == 0 && (s.d.KeepsRelayLog || m.Replication.IORunning) {
		m.Replication.SQLRunning, m.Replication.Paused = true, true
	}
	return m, nil
}

// readUnmasked reports a paused applier as stopped.
func (s *Server) readUnmasked(ctx context.Context) (*protocol.MySQL, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.ordered.killUnanswered(ctx); err != nil {
		return nil, err
	}
	server, err := s.detect(ctx)
	if err != nil {
		return nil, err
	}
	ctx = logr.NewContext(ctx, s.o.Log)
	n := server.SemiSync
	names := []string{n.SourceEnabled, n.ReplicaEnabled, n.WaitForReplicaCount, n.SourceTimeout, SyncBinlog, FlushLog, SyncRelayLog}
	m, err := withVariables(s.d, n, names, func(variables string) (*protocol.MySQL, error) { return s.facts.Read(ctx, n, variables) })
	if err != nil {
		return nil, fmt.Errorf("reading the server state: %w", err)
	}
	s.heartbeat.split(m)
	return m, nil
}

// ReadWith is Read without replication and semi-sync. It also returns the rows of further statements, which run
// afterwards in the same round trip and must contain no user text.
func ReadWith(ctx context.Context, s *Server, statements string) (*protocol.MySQL, [][]map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	m, results, err := s.facts.ReadWith(ctx, statements)
	if err != nil {
		return nil, nil, fmt.Errorf("reading the server state: %w", err)
	}
	s.heartbeat.split(m)
	return m, results, nil
}
