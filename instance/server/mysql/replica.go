package mysql

import (
	"context"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// StopReplicaIO stops the receiver. The relay log stays and is applied.
func (s *Server) StopReplicaIO(ctx context.Context) error {
	return s.stopReceiving(ctx, "stopping the receiver", flavor.Receiver)
}

// StopReplica stops receiver and applier.
func (s *Server) StopReplica(ctx context.Context) error {
	return s.stopReceiving(ctx, "stopping replication", flavor.BothThreads)
}

// StartReplica starts receiver and applier. It returns ErrReceivedMore if that would delete unapplied transactions.
func (s *Server) StartReplica(ctx context.Context) error {
	if !s.d.KeepsRelayLog {
		if err := s.prepareStart(ctx); err != nil {
			return fmt.Errorf("starting replication: %w", err)
		}
	}
	return s.replica(ctx, "starting replication", func(d flavor.Server) string { return d.StartReplica(flavor.BothThreads) })
}

// StartReplicaSQL starts the applier only.
func (s *Server) StartReplicaSQL(ctx context.Context) error {
	return s.replica(ctx, "starting the applier", func(d flavor.Server) string { return d.StartReplica(flavor.Applier) })
}

// ResetReplicaAll stops replication, and removes the source and the relay log, including unapplied transactions.
func (s *Server) ResetReplicaAll(ctx context.Context) error {
	if err := s.rollBackPartialTransaction(ctx); err != nil {
		return fmt.Errorf("rolling back a partly received transaction: %w", err)
	}
	if err := s.StopReplica(ctx); err != nil {
		return err
	}
	return s.replica(ctx, "resetting replication", func(d flavor.Server) string { return d.ResetReplica(true) })
}

// rollBackPartialTransaction kills an applier that waits for the rest of a transaction that can no longer arrive. If it
// were stopped instead, it would keep waiting for a minute, with the transaction's rows locked. The killed applier
// reports an error until replication is reset.
func (s *Server) rollBackPartialTransaction(ctx context.Context) error {
	query := s.d.Replication.ApplierInTransaction
	if query == "" {
		return nil
	}
	ctx, cancel := step(ctx)
	defer cancel()
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	if r := m.Replication; r == nil || r.IORunning || !m.Unapplied().IsEmpty() {
		return nil
	}
	appliers, err := s.sessions.IDs(ctx, "whether the applier is in a transaction", query)
	if err != nil || len(appliers) == 0 {
		return err
	}
	s.o.Log.Info("rolling back a transaction that the former source sent only in part")
	return s.sessions.KillAndWait(ctx, appliers[0])
}

// ErrReceivedMore means that the former source sent transactions that the caller did not know of, or that are unapplied
// and would be discarded. Follow leaves the receiver stopped when it returns this error.
var ErrReceivedMore = errors.New("the relay log has transactions that are unapplied or were received since the last check")

// Follow starts replication from source at this server's position. It first stops the receiver, and goes no further if
// the server then holds anything outside known.
//
// A running applier keeps running on its backlog. Stopping it could take a minute: if the former source died after
// sending part of a transaction, the applier waits that long for the rest. If the applier stops by itself at the moment
// of the change, the server deletes the relay log. The new source, which known was compared with, then sends it all
// again.
//
// A flavor without KeepsRelayLog cannot change the source while its applier runs, so everything must have been applied.
func (s *Server) Follow(ctx context.Context, source flavor.Source, known gtid.Set) error {
	ctx, cancel := step(ctx)
	defer cancel()
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	if err := s.StopReplicaIO(ctx); err != nil {
		return err
	}
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	applying := s.d.KeepsRelayLog && m.Replication != nil && m.Replication.SQLRunning
	rest := m.Held().Minus(known)
	if !applying {
		rest = rest.Union(m.Unapplied())
	}
	if !rest.IsEmpty() {
		return fmt.Errorf("changing the replication source: %w: %s", ErrReceivedMore, rest)
	}
	change, err := server.ChangeSource(source)
	if applying {
		change, err = server.MoveSource(source)
	}
	if err != nil {
		return err
	}
	if !s.d.KeepsRelayLog {
		if err := s.reposition(ctx); err != nil {
			return fmt.Errorf("changing the replication source: %w", err)
		}
	}
	if err := s.Execute(ctx, change); err != nil {
		return fmt.Errorf("pointing replication at %s: %w", source.Host, err)
	}
	err = s.replica(ctx, "starting replication", func(d flavor.Server) string { return d.StartReplica(flavor.BothThreads) })
	if !sqlconn.HasErrno(err, s.d.Errors.RelayLogLost...) {
		return err
	}
	return s.followWithNewRelayLog(ctx, source, m.Replication)
}

// ApplyAtOnce removes the replication delay, and leaves the receiver stopped.
//
// The delay can be changed only while the applier is stopped. If the receiver is stopped too, the change deletes the
// relay log. So ApplyAtOnce runs a receiver whose login the source rejects: it receives nothing and retries forever. A
// normal receiver could stop at any time on an error from its source.
func (s *Server) ApplyAtOnce(ctx context.Context) (err error) {
	if !s.d.KeepsRelayLog {
		return fmt.Errorf("removing the replication delay would delete the relay log on %s: %w", s.d.Name, errors.ErrUnsupported)
	}
	if err := s.StopReplicaIO(ctx); err != nil {
		return err
	}
	// Stop the receiver even if starting it failed: it may be running although the response was lost.
	defer func() {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.o.Timeout)
		defer cancel()
		err = errors.Join(err, s.StopReplicaIO(after))
	}()
	for _, statement := range []func(flavor.Server) string{
		func(flavor.Server) string { return s.d.Replication.StartRejected },
		func(d flavor.Server) string { return d.StopReplica(flavor.Applier) },
		func(flavor.Server) string { return s.d.Replication.EndDelay },
		func(d flavor.Server) string { return d.StartReplica(flavor.Applier) },
	} {
		err := s.replica(ctx, "removing the replication delay", statement)
		if sqlconn.HasErrno(err, s.d.Errors.BackupLock...) {
			err = errors.Join(s.KillClients(ctx), s.replica(ctx, "removing the replication delay", statement))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// followWithNewRelayLog replicates from a source with a new relay log. Relay log files that the server has no record of stay on
// the volume.
func (s *Server) followWithNewRelayLog(ctx context.Context, source flavor.Source, former *protocol.Replication) error {
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	change, err := server.ChangeSource(source)
	if err != nil {
		return err
	}
	s.o.Log.Info("the relay log is missing; starting a new one", "source", source.Host)
	statements := []string{server.ResetReplica(true), change}
	if former != nil && former.DelaySeconds > 0 {
		statements = append(statements, s.d.Replication.SetDelay(former.DelaySeconds))
	}
	for _, q := range append(statements, server.StartReplica(flavor.BothThreads)) {
		if err := s.Execute(ctx, q); err != nil {
			return fmt.Errorf("replicating from %s with a new relay log: %w", source.Host, err)
		}
	}
	return nil
}

func (s *Server) replica(ctx context.Context, what string, statement func(flavor.Server) string) error {
	ctx, cancel := step(ctx)
	defer cancel()
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	if err := s.Execute(ctx, statement(server)); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// ReloadTLS makes the server reload its certificate files. If they are invalid, it returns an error and the server
// keeps its certificates.
func (s *Server) ReloadTLS(ctx context.Context) error {
	return s.short(ctx, "reloading the certificates", s.d.Replication.ReloadTLS)
}
