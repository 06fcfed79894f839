package mysql

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysql/internal/facts"
)

// SetSemiSync switches the two sides of semi-synchronous replication. waitFor is how many acknowledgements
// the source side waits for; 0 leaves that as it is. A side whose plugin is not loaded can be switched off,
// not on. Where the replica side changes under a running receiver, the receiver is started anew: without
// that the change would have no effect.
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
		// A stamp that is under way is not caught by it.
		leave, err := s.heartbeat.alone(ctx)
		if err != nil {
			return fmt.Errorf("waiting for a heartbeat write: %w", err)
		}
		defer leave()
	}
	if waitFor > 0 && n.WaitForReplicaCount != "" {
		// First, so that the source side never waits for a wrong number.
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

// Acknowledgements is how it stands with commits that wait for replicas.
type Acknowledgements struct {
	// Waiting is how many wait now, Done how many have ended their waiting since the server started.
	Waiting, Done uint64
}

// Acknowledgements is cheaper than Read, and may be asked for ten times a second. Both numbers are 0 where no commit waits for
// replicas.
func (s *Server) Acknowledgements(ctx context.Context) (Acknowledgements, error) {
	a := Acknowledgements{}
	server, err := s.detect(ctx)
	if err != nil {
		return a, err
	}
	n := server.SemiSync
	rows, err := s.reader.QueryContext(ctx, s.d.Variables.Status(n.StatusWaiting, n.StatusYes, n.StatusNo))
	if err != nil {
		return a, fmt.Errorf("reading the acknowledgements: %w", err)
	}
	defer rows.Close()
	status, err := pairs(rows)
	if err != nil {
		return a, fmt.Errorf("reading the acknowledgements: %w", err)
	}
	for name, text := range status {
		count, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return Acknowledgements{}, fmt.Errorf("reading the acknowledgements: %s: %w", name, err)
		}
		if name == n.StatusWaiting {
			a.Waiting = count
		} else {
			a.Done += count
		}
	}
	return a, nil
}

// TuneSemiSync sets, in a server that runs, what semi-synchronous replication goes by and my.cnf has for the next start: for how long
// commits wait for acknowledgements, and that what is committed or acknowledged is on disk. relayLog leaves out the relay log
// where it is false: the user has chosen when that is written.
func (s *Server) TuneSemiSync(ctx context.Context, timeout time.Duration, relayLog bool) error {
	ctx, cancel := step(ctx)
	defer cancel()
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	want := map[string]string{
		server.SemiSync.SourceTimeout: strconv.FormatInt(timeout.Milliseconds(), 10),
		facts.SyncBinlog:              "1", facts.FlushLog: "1",
	}
	if relayLog {
		want[facts.SyncRelayLog] = "1"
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

// change sets a variable unless it has the value; one that the server does not have matters only when it is needed.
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
	if !s.d.KeepsRelayLog && !m.Replication.SQLRunning {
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
