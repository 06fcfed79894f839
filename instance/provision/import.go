package provision

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Importing is what the origin Import needs, besides the Server and RunDir of Plan.Recovery.
type Importing struct {
	// Expected reports whether the Cluster is waiting for an import. It must not block.
	Expected func() bool
	// Request waits for the request that reflects the Cluster's current spec.
	Request func(context.Context) (protocol.Recovery, error)
	// Load finds the backup, starts the server and fills it.
	Load func(context.Context, ImportTask) (Loaded, error)
	// Copy fills the target from a running server. It replaces Request and Load if Seeding.Request asks for an import.
	Copy func(ctx context.Context, request SeedRequest, target *sql.DB, progress func(percent int32)) (Loaded, error)
}

// ImportTask is the input of Importing.Load.
type ImportTask struct {
	Request protocol.Recovery
	// Credentials returns the present settings of the request's store.
	Credentials func(context.Context) (protocol.Store, error)
	// Start starts the empty server. Call it once.
	Start    func(context.Context) (*sql.DB, error)
	Dialect  *flavor.Dialect
	Progress func(protocol.Progress)
	Log      logr.Logger
}

// Loaded is the result of Importing.Load.
type Loaded struct {
	Outcome   protocol.Imported
	Databases []string
	// Definers are the user and host of each account that a view or stored program needs.
	Definers [][2]string
	Warnings []string
	// SchedulerOff is true if the source ran none of its events.
	SchedulerOff bool
}

func (i *Importing) expected() bool { return i != nil && i.Expected() }

// sameImport reports whether two requests load the same data.
func sameImport(a, b protocol.Recovery) bool {
	return sameData(a, b) && a.Import != nil && b.Import != nil && slices.Equal(a.Import.Databases, b.Import.Databases)
}

// importer is one attempt at an import.
type importer struct {
	*provisioner
	request  protocol.Recovery
	database Database
	loaded   Loaded
	accounts Accounts
	// scratch is nil until ImportTask.Start has started it.
	scratch *scratch.Server
	// copiedOwner is the owner's name if an imported server has that account.
	copiedOwner string
}

// importData loads a logical backup or a server into the initialized data directory, and continues as initDB does. As
// in a recovery, only a private scratch server runs until the rows are complete.
func (m *provisioner) importData(ctx context.Context, accounts Accounts) error {
	if m.p.Importing == nil || m.p.Recovery == nil {
		return errors.New("this manager is not set up for imports")
	}
	i := &importer{provisioner: m, accounts: accounts}
	load := i.loadBackup
	if m.importsServer() {
		load = i.loadServer
	}
	if err := load(ctx); errors.Is(err, errRequestChanged) {
		m.p.Log.Info("restarting the import, because spec.bootstrap.initdb.import has changed")
		m.forgetFailure()
		return err
	} else if err != nil {
		return store.VolumeFull(err, "spec.storage.size")
	}
	if err := m.retryStep(ctx, func() error { return flush(m.p.Layout.Data) }); err != nil {
		return err
	}
	if err := i.fill(ctx); err != nil {
		return err
	}
	m.recovering = false
	m.forgetFailure()
	return m.retryStep(ctx, func() error { return writeRecovered(m.p.Layout.State, protocol.Recovered{Imported: &i.loaded.Outcome}) })
}

// loadBackup loads the requested backup, and aborts if the user changes the request.
func (i *importer) loadBackup(ctx context.Context) (err error) {
	i.recovering = true
	if i.request, err = i.p.Importing.Request(ctx); err != nil {
		return fmt.Errorf("reading the import request: %w", err)
	}
	i.attempted, i.reread = i.request, i.p.Importing.Request
	running, abort := context.WithCancelCause(ctx)
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		for clock.Sleep(running, pollInterval) {
			if _, err := i.store(running); errors.Is(err, errRequestChanged) {
				abort(err)
			}
		}
	}()
	i.report(protocol.StepPlanning, 0)
	err = i.load(running, i.p.Importing.Load)
	abort(nil)
	<-watched
	if errors.Is(context.Cause(running), errRequestChanged) {
		return errRequestChanged
	}
	if err == nil {
		_, err = i.store(ctx)
	}
	return err
}

// store returns the present credentials of the request's store, or errRequestChanged.
func (i *importer) store(ctx context.Context) (protocol.Store, error) {
	now, err := i.p.Importing.Request(ctx)
	otherBackup := err == nil && !sameImport(i.request, now)
	if !i.p.Importing.Expected() || i.importsServer() || otherBackup {
		err = errRequestChanged
	}
	return now.Store, err
}

// load lets fill start and fill the scratch server, and then stops that server.
func (i *importer) load(ctx context.Context, fill func(context.Context, ImportTask) (Loaded, error)) (err error) {
	if i.database, err = i.p.Database(ctx); err != nil {
		return fmt.Errorf("reading spec.bootstrap.initdb: %w", err)
	}
	// A view may call a component's function. The components are installed for good later, in the binary log.
	components := mycnf.InstallComponents(i.database.Components)
	i.loaded, err = fill(ctx, ImportTask{
		Request: i.request, Credentials: i.store, Dialect: i.p.Dialect, Progress: i.importProgress, Log: i.p.Log,
		Start: func(ctx context.Context) (_ *sql.DB, err error) {
			if i.scratch, err = i.startScratch(ctx); err != nil {
				return nil, err
			}
			if err := i.scratch.Exec(ctx, components...); err != nil {
				return nil, fmt.Errorf("spec.mysql.components: %w", err)
			}
			return i.scratch.DB, nil
		},
	})
	s := i.scratch
	if s == nil {
		return err
	}
	defer s.Kill()
	if err != nil {
		return s.Explain(ctx, err)
	}
	for _, install := range slices.Backward(components) {
		if err := s.Exec(ctx, "UN"+install); err != nil {
			return fmt.Errorf("spec.mysql.components: %w", err)
		}
	}
	return i.finish(ctx, s)
}

func (i *importer) startScratch(ctx context.Context) (*scratch.Server, error) {
	command, err := i.p.Command(ctx)
	if err != nil {
		return nil, err
	}
	return scratch.Host{Dialect: i.p.Dialect, Reaper: i.p.Reaper, Command: command, RunDir: i.p.Recovery.RunDir, StartTimeout: i.p.Limit(), Log: i.p.Log}.Start(ctx)
}

// finish stops the scratch server.
func (i *importer) finish(ctx context.Context, s *scratch.Server) error {
	server := &recovery.Server{Server: s}
	group, err := i.reviewForGroup(ctx, server)
	if err != nil {
		return err
	}
	if i.loaded.SchedulerOff {
		held, err := holdEvents(ctx, s, i.p.Dialect.OrDefault(), heldAsDormant)
		if err != nil {
			return fmt.Errorf("disabling the scheduled events: %w", err)
		}
		group = append(group, held)
	}
	i.loaded.Warnings = slices.Concat(slices.DeleteFunc(group, func(w string) bool { return w == "" }), i.loaded.Warnings)
	if i.database.loadedZones, err = loadedTimeZones(ctx, s); err != nil {
		return fmt.Errorf("listing the time zones: %w", err)
	}
	return recovery.Restore{DataDir: i.p.Layout.Data, LogDir: cmp.Or(i.p.Layout.Binlog, i.p.Layout.Data)}.Finish(ctx, server)
}

// importProgress reports a step of the import. A failure is reported until a later attempt gets further.
func (i *importer) importProgress(p protocol.Progress) {
	order := []string{protocol.StepPlanning, protocol.StepImporting, protocol.StepChecking, protocol.StepRestarting}
	// A table that differs is found only at the end of the check, so progress within that step proves nothing.
	if now, failed := slices.Index(order, p.Step), slices.Index(order, i.failedStep); now > failed && (failed > 0 || p.Bytes > 0) ||
		now == failed && p.Step == protocol.StepImporting && p.Percent > i.failedPercent {
		i.lastError, i.cause = "", ""
	}
	now := protocol.Provision{Step: p.Step, Percent: p.Percent, Recovery: &p}
	if p.Outage != "" {
		now.Attempts, now.LastError, now.Cause = i.attempts, p.Outage, protocol.CauseStoreUnreachable
		i.p.Progress(&now)
		return
	}
	i.progress(now)
}

// fill creates the rest of spec.bootstrap.initdb, and then looks for the definers, which that may have created.
func (i *importer) fill(ctx context.Context) error {
	i.report(protocol.StepRestarting, 100)
	if err := i.startServer(ctx); err != nil {
		return err
	}
	// The user may have corrected postInitSQL during the load.
	database, err := i.p.Database(ctx)
	if err != nil {
		return fmt.Errorf("reading spec.bootstrap.initdb: %w", err)
	}
	database.loadedZones, database.imported = i.database.loadedZones, slices.Contains(i.loaded.Databases, database.Name)
	if i.loaded.Outcome.Host != "" {
		database = database.afterServerImport(i.copiedOwner)
	}
	if err := database.fill(ctx, i.p.Server, i.accounts.Root); err != nil {
		return err
	}
	var missing []string
	for _, d := range i.loaded.Definers {
		row, err := i.p.Server.Account(ctx, d[0], d[1])
		if err != nil {
			return fmt.Errorf("reading the accounts: %w", err)
		}
		if row == nil {
			missing = append(missing, user(d[0], d[1]))
		}
	}
	if len(missing) > 0 {
		i.loaded.Warnings = slices.Insert(i.loaded.Warnings, 0,
			"views, triggers, routines or events fail until you create their definers, with privileges: "+shortlist.Of(missing))
	}
	i.loaded.Outcome.Warning = strings.TrimSpace(i.loaded.Outcome.Warning + "\n" + format.Summary(i.loaded.Warnings))
	return nil
}
