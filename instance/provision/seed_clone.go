package provision

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/storage/copyrate"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// seedDir takes a clone of the source. Cloning in place would restart the server with the source's accounts.
func seedDir(l volume.Layout) string { return filepath.Join(l.State, "seed") }

// cloneSource returns a scratch server on a clone of the source.
func (m *provisioner) cloneSource(ctx context.Context, host scratch.Host, request SeedRequest) (*scratch.Server, error) {
	m.report(protocol.StepCloning, 0)
	if err := m.cloneAside(ctx, host, request); err != nil {
		return nil, errors.Join(err, os.RemoveAll(seedDir(m.p.Layout)))
	}
	m.report(protocol.StepRestarting, 100)
	if err := replaceData(m.p.Layout, seedDir(m.p.Layout)); err != nil {
		return nil, fmt.Errorf("moving the clone into the data directory: %w", err)
	}
	s, err := host.Start(ctx)
	if err != nil {
		return nil, err
	}
	if err := recovery.CheckKeys(ctx, s, m.p.Dialect.Replay()); err != nil {
		s.Kill()
		return nil, err
	}
	return s, nil
}

// replaceData moves the content of a directory on the same volume into the emptied data directory.
func replaceData(l volume.Layout, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	if err := wipe(l); err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Rename(filepath.Join(dir, e.Name()), filepath.Join(l.Data, e.Name())); err != nil {
			return err
		}
	}
	return os.Remove(dir)
}

// cloneAside clones the source into seedDir, through the empty server.
func (m *provisioner) cloneAside(ctx context.Context, host scratch.Host, request SeedRequest) error {
	a, clone := request.Access, m.p.Dialect.Clone
	var collation, filesystem string
	if err := askSource(ctx, a, clone.Charsets, func(r *sql.Rows) error { return r.Scan(&collation, &filesystem) }); err != nil {
		return err
	}
	donor := flavor.Source{
		Host: a.Host, Port: uint16(a.Port), User: a.User, Password: a.Password, // #nosec G115 -- the check has connected to this port
		CA: request.CA, Cert: request.Cert, Key: request.Key,
	}
	if a.SSLMode == api.SSLRequired {
		donor.CA = "" // with a CA, the plugin verifies the certificate
	}
	// CLONE requires the donor's character sets. They are only defaults for new objects, and end with this server.
	settings := append(clone.Variables(donor), flavor.Setting{Name: "collation_server", Value: collation}, flavor.Setting{Name: "character_set_filesystem", Value: filesystem})
	s, err := host.Start(ctx)
	if err != nil {
		return err
	}
	defer s.Kill()
	for _, v := range settings {
		if err := s.Exec(ctx, flavor.SetGlobal(v.Name, flavor.Quote(v.Value))); err != nil {
			return fmt.Errorf("setting %s: %w", v.Name, err)
		}
	}
	defer copyrate.Donor{
		Dialect: m.p.Dialect, Log: m.p.Log, Open: func() (*sql.DB, error) { return source.Open(a) }, Critical: func() bool { return false },
	}.LimitClone(ctx, s.DB)()
	cloning, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		stop(m.watchScratchClone(cloning, s))
	}()
	err = s.Exec(cloning, flavor.CloneInto(donor, seedDir(m.p.Layout), a.SSLMode != api.SSLDisabled))
	if err != nil && cloning.Err() != nil {
		err = context.Cause(cloning)
	}
	stop(nil)
	<-done
	// The donor differs from the recipient in its version, operating system, architecture, character sets, settings or plugins.
	if n := sqlconn.Errno(err); n >= errno.CloneVersion && n <= errno.ClonePluginMatch {
		return &source.Error{Problems: []protocol.SourceProblem{{Reason: api.ReasonSourceSettings, Message: fmt.Sprintf(
			"The source cannot be cloned: %v. Set spec.replica.seed to dump, or match the source in spec.mysql.parameters and spec.mysql.plugins.", err)}}}
	}
	return err
}

// askSource runs a query on the source, and calls scan for each row.
func askSource(ctx context.Context, a protocol.SourceAccess, query string, scan func(*sql.Rows) error) (err error) {
	defer func() {
		if err != nil {
			err = &source.Error{Problems: []protocol.SourceProblem{source.Problem(a, err)}}
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	db, err := source.Open(a)
	if err != nil {
		return err
	}
	defer db.Close()
	return sqlconn.Each(ctx, db, query, scan)
}

// watchScratchClone reports the progress of a clone until ctx ends or the clone stalls.
func (m *provisioner) watchScratchClone(ctx context.Context, s *scratch.Server) error {
	var last int64
	var percent int32
	for since := time.Now(); clock.Sleep(ctx, progressPoll); {
		var stages, estimate, copied int64
		if err := s.DB.QueryRowContext(ctx, m.p.Dialect.Clone.Progress).Scan(&stages, &estimate, &copied); err == nil && copied != last && estimate > 0 {
			last, since, percent = copied, time.Now(), int32(100*copied/estimate) // #nosec G115 -- 0 to 100
		}
		idle := time.Since(since)
		m.copyProgress(protocol.Provision{Step: protocol.StepCloning, Percent: percent, Stalled: idle >= stallAfter})
		if idle >= m.p.Standstill {
			return fmt.Errorf("%w at %d percent for %s", errStalled, percent, m.p.Standstill)
		}
	}
	return nil
}

// streamSource returns a scratch server on a physical copy from the source's instance manager.
func (m *provisioner) streamSource(ctx context.Context, host scratch.Host, request SeedRequest) (*scratch.Server, error) {
	m.report(protocol.StepCloning, 0)
	// The Services do not expose the control port, so the request goes to the instance that the address routes to.
	a := request.Access
	if err := askSource(ctx, request.Access, source.ReportHost, func(r *sql.Rows) error { return r.Scan(&a.Host) }); err != nil {
		return nil, err
	}
	if err := wipeData(m.p.Layout); err != nil {
		return nil, err
	}
	if err := m.p.Seeding.Copy(ctx, a, m.copyProgress); err != nil {
		return nil, err
	}
	position, err := mariabackup.Position(m.p.Layout.Data)
	if err != nil {
		return nil, err
	}
	s, err := host.Start(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.Exec(ctx, s.SQL.SetExecuted(position.String())); err != nil {
		s.Kill()
		return nil, fmt.Errorf("setting the position of the copy: %w", err)
	}
	return s, nil
}
