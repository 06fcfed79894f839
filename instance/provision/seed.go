package provision

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// Seeding is what the origin Seed needs, besides the Server and RunDir of Plan.Recovery.
type Seeding struct {
	// Request returns the present request. It must not block.
	Request func() SeedRequest
	// Dump copies the source's rows, accounts and GTID position into an empty server. The warning names what it left out.
	Dump func(ctx context.Context, source, target *sql.DB, progress func(percent int32)) (warning string, err error)
	// Copy fills the empty data directory with a physical copy of the source, for a flavor without CLONE.
	Copy func(ctx context.Context, a protocol.SourceAccess, progress func(protocol.Provision)) error
	// MonitorPassword derives the password of the custom queries' account from the control password.
	MonitorPassword func(control string) string
}

// SeedRequest is what to copy, and how.
type SeedRequest struct {
	// Access has no Version until the operator has sent the one for the present spec.
	Access protocol.SourceAccess
	// CA, Cert and Key are the paths of the TLS files of Access, or empty.
	CA, Cert, Key string
	// Want has no Seed if the Cluster no longer waits for a clone or a dump.
	Want source.Requirements
}

// sameData reports whether two requests copy the same server in the same way. Credentials may rotate during a copy.
func (r SeedRequest) sameData(other SeedRequest) bool {
	sameMethod := r.Want.Seed == other.Want.Seed && r.Want.Import == other.Want.Import && r.Want.AllowWrites == other.Want.AllowWrites
	return sameMethod && r.Access.Host == other.Access.Host && r.Access.Port == other.Access.Port
}

// seedData copies the source into the initialized data directory, and starts the server on it. As in a recovery, only a
// private scratch server runs until the data is complete.
func (m *provisioner) seedData(ctx context.Context) error {
	if m.p.Seeding == nil || m.p.Recovery == nil {
		return errors.New("this manager is not set up for seeding")
	}
	request, err := m.awaitSource(ctx)
	if err == nil && request.Want.Import {
		err = errRequestChanged
	}
	if err == nil {
		err = m.whileRequested(ctx, request, m.copySource)
	}
	if errors.Is(err, errRequestChanged) {
		m.p.Log.Info("restarting the seeding, because spec.replica or its source has changed")
		m.forgetFailure()
		return err
	}
	if err != nil {
		return store.VolumeFull(err, "spec.storage.size")
	}
	err = m.retryStep(ctx, func() error {
		for _, dir := range directories(m.p.Layout) {
			if err := flush(dir); err != nil {
				return err
			}
		}
		return m.setStage(volume.Complete)
	})
	if err != nil {
		return err
	}
	m.forgetFailure()
	m.report(protocol.StepRestarting, 100)
	return m.startServer(ctx)
}

// awaitSource checks the source until it has no problem.
func (m *provisioner) awaitSource(ctx context.Context) (SeedRequest, error) {
	for backoff := m.p.newBackoff(); ; {
		m.report(protocol.StepCheckingSource, 0)
		request := m.p.Seeding.Request()
		if request.Want.Seed == "" {
			return request, errRequestChanged
		}
		problems, err := m.checkSource(ctx, request)
		if err = cmp.Or(ctx.Err(), err); err != nil {
			return request, err
		}
		if len(problems) == 0 {
			if m.source != nil && m.failedStep == protocol.StepCheckingSource {
				m.source, m.lastError = nil, ""
			}
			return request, nil
		}
		failure := &source.Error{Problems: problems}
		if failure.Error() != m.lastError {
			m.p.Log.Error(failure, "cannot copy the source; checking it again")
		}
		m.attempts++
		m.source, m.lastError, m.failedStep = new(protocol.SourceProblems(problems)), failure.Error(), protocol.StepCheckingSource
		m.report(protocol.StepCheckingSource, 0)
		pause, cancel := context.WithTimeout(ctx, backoff.Step())
		m.awaitRequest(pause, func(now SeedRequest) bool { return now != request })
		cancel()
	}
}

func (m *provisioner) checkSource(ctx context.Context, request SeedRequest) ([]protocol.SourceProblem, error) {
	if request.Access.Version == "" {
		return []protocol.SourceProblem{{
			Reason:  api.ReasonSourceNotChecked,
			Message: "The instance is waiting for the operator to send the source's credentials. See the condition " + api.ConditionSourceSecretsReady + ".",
		}}, nil
	}
	in, err := m.p.Recovery.Server(ctx)
	if err != nil {
		return nil, err
	}
	request.Want.Server = in.Server
	return source.Blocking(source.Check(ctx, request.Access, request.Want)), nil
}

// awaitRequest reports whether the request met a condition before ctx ended.
func (m *provisioner) awaitRequest(ctx context.Context, met func(SeedRequest) bool) bool {
	for clock.Sleep(ctx, pollInterval) {
		if met(m.p.Seeding.Request()) {
			return true
		}
	}
	return false
}

// whileRequested carries out a request, and aborts if the user names another source or method.
func (m *provisioner) whileRequested(ctx context.Context, request SeedRequest, run func(context.Context, SeedRequest) error) error {
	// The access is also absent while the operator sends one with another user.
	changed := func(now SeedRequest) bool {
		return now.Want.Seed != request.Want.Seed || now.Access.Version != "" && !now.sameData(request)
	}
	running, abort := context.WithCancel(ctx)
	watched := make(chan bool)
	go func() {
		found := m.awaitRequest(running, changed)
		abort()
		watched <- found
	}()
	err := run(running, request)
	abort()
	if <-watched || changed(m.p.Seeding.Request()) {
		return errRequestChanged
	}
	return err
}

func (m *provisioner) copySource(ctx context.Context, request SeedRequest) error {
	command, err := m.p.Command(ctx)
	if err != nil {
		return err
	}
	host := scratch.Host{Dialect: m.p.Dialect, Reaper: m.p.Reaper, Command: command, RunDir: m.p.Recovery.RunDir, StartTimeout: m.p.Limit(), Log: m.p.Log}
	fill := m.dumpSource
	if request.Want.Seed == api.SeedClone {
		if fill = m.cloneSource; m.p.Dialect.DataTools() != nil {
			fill = m.streamSource
		}
	}
	m.p.Log.Info("copying the source", "host", request.Access.Host, "method", request.Want.Seed)
	s, err := fill(ctx, host, request)
	if err != nil {
		return fmt.Errorf("copying %s with seed %s: %w", request.Access.Host, request.Want.Seed, m.countFailedCopy(err))
	}
	defer s.Kill()
	if err := m.takeOverSource(ctx, s); err != nil {
		return err
	}
	// Persisted variables are not loaded, but would be reported as drift.
	if err := os.RemoveAll(filepath.Join(m.p.Layout.Data, "mysqld-auto.cnf")); err != nil {
		return err
	}
	return recovery.Restore{DataDir: m.p.Layout.Data, LogDir: cmp.Or(m.p.Layout.Binlog, m.p.Layout.Data)}.Finish(ctx, &recovery.Server{Server: s})
}

// countFailedCopy counts a failure, and adds the count to a repeated one.
func (m *provisioner) countFailedCopy(err error) error {
	if m.failedCopies++; m.failedCopies > 1 {
		return fmt.Errorf("%w; the copy has restarted from the beginning %d times", err, m.failedCopies)
	}
	return err
}

// copyProgress reports a step of the copy. A failure is reported until a later attempt gets further. Repeated
// failures, as from a job that alters tables on the source, are reported until a copy is complete.
func (m *provisioner) copyProgress(now protocol.Provision) {
	if now.Percent > m.failedPercent && m.failedCopies < 2 {
		m.lastError, m.source = "", nil
	}
	m.progress(now)
}

// dumpSource returns a scratch server with the source's rows.
func (m *provisioner) dumpSource(ctx context.Context, host scratch.Host, request SeedRequest) (*scratch.Server, error) {
	m.report(protocol.StepDumping, 0)
	db, err := source.Open(request.Access)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	s, err := host.Start(ctx)
	if err != nil {
		return nil, err
	}
	var warning string
	if err = m.reserveRoots(ctx, request.Access, s); err == nil {
		warning, err = m.p.Seeding.Dump(ctx, db, s.DB, func(percent int32) {
			m.copyProgress(protocol.Provision{Step: protocol.StepDumping, Percent: percent})
		})
	}
	if err == nil && warning != "" {
		err = writeRecovered(m.p.Layout.State, protocol.Recovered{Warning: warning})
	}
	if err != nil {
		defer s.Kill()
		return nil, s.Explain(ctx, err)
	}
	return s, nil
}

// reserveRoots creates the source's other root accounts, locked. A dump does not copy them, but they may be the definers
// of views and routines, and replicated statements may name them.
func (m *provisioner) reserveRoots(ctx context.Context, a protocol.SourceAccess, s *scratch.Server) error {
	d := m.p.Dialect.Accounts
	var statements []string
	err := askSource(ctx, a, d.Hosts("root"), func(rows *sql.Rows) error {
		var host string
		err := rows.Scan(&host)
		if root := user("root", host); host != "localhost" {
			statements = append(append(statements, d.ResetRoot(root, randompassword.New())...), d.LockRoot(root, randompassword.New()))
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := s.Exec(ctx, statements...); err != nil {
		return fmt.Errorf("creating the source's root accounts: %w", err)
	}
	return nil
}

// takeOverSource gives a copy this Cluster's root and internal accounts, and removes the source's channels. Unlike a
// recovery it leaves all other rows alone, even the heartbeat's, because the source's transactions will change them.
func (m *provisioner) takeOverSource(ctx context.Context, s *scratch.Server) error {
	if err := m.markEventsReplicated(ctx, s); err != nil {
		return fmt.Errorf("reading the scheduled events: %w", err)
	}
	accounts, _, err := m.newAccounts(ctx)
	if err != nil {
		return err
	}
	d := m.p.Dialect
	if err := s.Exec(ctx, accounts.resetStatements(d)...); err != nil {
		return fmt.Errorf("setting this Cluster's passwords: %w", err)
	}
	if err := m.resetMonitor(ctx, s, accounts); err != nil {
		return err
	}
	if err := disableRestoreAccounts(ctx, s, d, true); err != nil {
		return err
	}
	if err := s.ForgetChannels(ctx); err != nil {
		return fmt.Errorf("removing the source's replication settings: %w", err)
	}
	if err := s.Exec(ctx, flavor.ForgetPlugins); err != nil {
		return fmt.Errorf("removing the source's list of plugins: %w", err)
	}
	if err := m.recoverTimeZones(ctx, s); err != nil {
		return fmt.Errorf("loading the time zones: %w", err)
	}
	return nil
}

// resetMonitor gives the custom queries' account this Cluster's password. A read-only primary cannot do that later.
func (m *provisioner) resetMonitor(ctx context.Context, s *scratch.Server, accounts Accounts) error {
	d := m.p.Dialect
	hosts, err := s.Rows(ctx, d.Accounts.Hosts(api.AccountMonitor))
	if err != nil {
		return fmt.Errorf("reading the accounts: %w", err)
	}
	for _, row := range hosts {
		statements := d.Accounts.ResetOwner(user(api.AccountMonitor, row["host"]), m.p.Seeding.MonitorPassword(accounts.Control.Password))
		if err := s.Exec(ctx, statements...); err != nil {
			return fmt.Errorf("setting the password of %s: %w", api.AccountMonitor, err)
		}
	}
	return nil
}
