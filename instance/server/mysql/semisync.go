package mysql

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// SetSemiSync enables or disables each side of semi-sync. waitFor is the number of acknowledgements that the source
// waits for; 0 leaves it unchanged. A side whose plugin is not loaded can be disabled but not enabled. If the replica
// side changes, a running receiver is restarted, because the change has no effect otherwise.
func (s *Server) SetSemiSync(ctx context.Context, source, replica bool, waitFor int) error {
	ctx, cancel := step(ctx)
	defer cancel()
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	n := server.SemiSync
	if source && waitFor > 1 && n.WaitForReplicaCount == "" {
		return fmt.Errorf("waiting for %d acknowledgements: %s waits for exactly one: %w", waitFor, s.d.Name, errors.ErrUnsupported)
	}
	now, err := s.variables(ctx, n, n.SourceEnabled, n.ReplicaEnabled, n.WaitForReplicaCount)
	if err != nil {
		return err
	}
	if source && now[n.SourceEnabled] != "ON" {
		// Let a running heartbeat write finish first, so that it does not start waiting for acknowledgements.
		leave, err := s.heartbeat.alone(ctx)
		if err != nil {
			return fmt.Errorf("waiting for a heartbeat write: %w", err)
		}
		defer leave()
	}
	if waitFor > 0 && n.WaitForReplicaCount != "" {
		// Set the count first, so that the source never waits for the wrong number.
		if _, err := s.change(ctx, now, n.WaitForReplicaCount, strconv.Itoa(waitFor), source); err != nil {
			return err
		}
	}
	if _, err := s.change(ctx, now, n.SourceEnabled, onOff(source), source); err != nil {
		return err
	}
	changed, err := s.change(ctx, now, n.ReplicaEnabled, onOff(replica), replica)
	if err != nil || !changed {
		return err
	}
	return s.restartReceiver(ctx, server)
}

// Acknowledgements counts the commits that wait for replicas.
type Acknowledgements struct {
	// Waiting is how many wait now. Done is as in protocol.SemiSync.
	Waiting, Done uint64
}

// Acknowledgements is cheaper than Read, and may be called ten times a second. Both counts are 0 if commits do not wait
// for replicas.
func (s *Server) Acknowledgements(ctx context.Context) (Acknowledgements, error) {
	c, err := ReadAckCounters(ctx, s)
	return Acknowledgements{Waiting: c.Waiting, Done: factsRead(s.d, c.Active, c.Acknowledged, c.Unacknowledged)}, err
}

// TuneSemiSync applies to a running server the semi-sync settings that my.cnf has for the next start: the
// acknowledgement timeout, and flushing what is committed or acknowledged. If relayLog is false, the user has chosen
// how the relay log is flushed, and that is left alone.
func (s *Server) TuneSemiSync(ctx context.Context, timeout time.Duration, relayLog bool) error {
	ctx, cancel := step(ctx)
	defer cancel()
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	want := map[string]string{
		server.SemiSync.SourceTimeout: strconv.FormatInt(timeout.Milliseconds(), 10),
		SyncBinlog:                    "1", FlushLog: "1",
	}
	if relayLog {
		want[SyncRelayLog] = "1"
	}
	names := slices.Sorted(maps.Keys(want))
	now, err := s.variables(ctx, server.SemiSync, names...)
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, err := s.change(ctx, now, name, want[name], false); err != nil {
			return err
		}
	}
	return nil
}

// change sets a variable unless it already has the value. A missing variable is an error only if it is needed.
func (s *Server) change(ctx context.Context, now map[string]string, name, value string, needed bool) (bool, error) {
	have, known := now[name]
	switch {
	case have == value:
		return false, nil
	case !known && !needed:
		return false, nil
	case !known:
		return false, fmt.Errorf("setting %s: the plugin is not loaded", name)
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.ordered.send(ctx, s.db, flavor.SetGlobal(name, value), nil); err != nil {
		return true, fmt.Errorf("setting %s: %w", name, err)
	}
	return true, nil
}

func (s *Server) restartReceiver(ctx context.Context, server flavor.Server) error {
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	if m.Replication == nil || !m.Replication.IORunning {
		return nil
	}
	if err := s.StopReplicaIO(ctx); err != nil {
		return err
	}
	if !s.d.KeepsRelayLog && (!m.Replication.SQLRunning || m.Replication.Paused || s.applierPaused.Load()) {
		return nil // starting a thread now would delete the relay log; the role starts replication again
	}
	if err := s.Execute(ctx, server.StartReplica(flavor.Receiver)); err != nil {
		return fmt.Errorf("starting the receiver: %w", err)
	}
	return nil
}

func onOff(b bool) string {
	if b {
		return "ON"
	}
	return "OFF"
}
