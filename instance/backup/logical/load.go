package logical

import (
	"context"
	"database/sql"
	"fmt"
	"runtime/debug"
	"sync"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// LoadOptions configures Load.
type LoadOptions struct {
	// Target is a scratch server without tables.
	Target  *sql.DB
	Dialect *flavor.Dialect
	// Databases is empty for all in the backup.
	Databases []string
	// Unneeded may name tables of those databases. If such a table cannot be loaded exactly, it stays empty.
	Unneeded func(protocol.TableName) bool
	// Progress receives protocol.StepImporting, and then protocol.StepChecking. It may be nil.
	Progress store.ReportProgress
	// Loaded receives the outcome of a load that succeeds. It may be nil.
	Loaded func(dump.Imported)
	Log    logr.Logger
}

// Load fills a server from a backup, without writing to its binary log. After an error its data must be discarded.
func Load(ctx context.Context, repo *repository.Repository, m format.Logical, o LoadOptions) error {
	defer debug.FreeOSMemory()
	if o.Progress == nil {
		o.Progress = func(protocol.Progress) {}
	}
	meter := o.Progress.Start(protocol.StepImporting, 0)
	contents, err := ReadContents(ctx, repo, m, meter)
	if err == nil {
		contents, err = contents.Only(o.Databases)
	}
	if err != nil {
		return fmt.Errorf("loading backup %s: %w", m.ID, err)
	}
	var total int64
	for i := range contents.Tables {
		t := &contents.Tables[i]
		if t.Inexact != "" && o.Unneeded != nil && o.Unneeded(protocol.TableName{Database: t.Database, Name: t.Name}) {
			t.Length, t.Check, t.Inexact, t.Sample = 0, "", "", nil
		}
		total += t.Length
	}
	meter.Update(func(p *protocol.Progress) { p.TotalBytes = total })
	o.Log.Info("loading a logical backup", "backupID", m.ID, "source", Server(m), "tables", len(contents.Tables), "bytes", total)
	checking := sync.OnceValue(func() *store.Meter { return o.Progress.Start(protocol.StepChecking, total) })
	rows := &file{repo: repo, manifest: m, name: format.RowScript, meter: meter}
	loaded, err := dump.Import(ctx, dump.ImportOptions{
		Target: o.Target, Dialect: o.Dialect, Contents: contents, SourceVersion: m.Server.Version, Rows: rows.section,
		Loaded: meter.Add, Checked: func(n int64) { checking().Add(n) },
	})
	if err != nil {
		return fmt.Errorf("loading backup %s of %s: %w", m.ID, Server(m), err)
	}
	for _, warning := range loaded.Warnings {
		o.Log.Info("the load is incomplete or has changed something", "warning", warning)
	}
	if o.Loaded != nil {
		o.Loaded(loaded)
	}
	return nil
}

// Server names the server that a backup was taken from.
func Server(m format.Logical) string { return m.Server.Flavor + " " + m.Server.Version }
