package samedata

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/logical"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/backup/tablerestore"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/generate"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

// path is a way to copy the source.
type path struct {
	name string
	copy func(*world, *testing.T, generate.Case) (copied, error)
	// accounts is true if the path copies them. enabledEvent is the status that it gives an enabled event.
	accounts     bool
	enabledEvent string
}

var paths = []path{
	{"seed", (*world).seed, true, "DISABLE ON REPLICA"},
	{"import", (*world).importBackup, false, "ENABLE"},
	{"restore", (*world).restore, false, "DISABLE"},
}

type copied struct {
	target *server
	// warnings explain a difference, but do not excuse it.
	warnings []string
}

// errRefused marks a deliberate refusal before any row was loaded. Every other error is a fault.
var errRefused = errors.New("refused in advance")

func refusedIf(refused bool, err error) error {
	if refused {
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	return err
}

// resetScratch gives every other case the source's settings. A copy must not depend on them.
func (w *world) resetScratch(t *testing.T, c generate.Case) copied {
	if c.Seed%2 == 0 {
		c.Settings = generate.Plain
	}
	w.scratch.reset(t, c.Settings)
	return copied{target: w.scratch}
}

func (w *world) seed(t *testing.T, c generate.Case) (copied, error) {
	result := w.resetScratch(t, c)
	_, err := dump.Copy(t.Context(), dump.Options{
		Source: w.hosted, Target: w.scratch.admin, Dialect: mysqltest.Dialect(t), Workers: 2,
		Skipped: func(s schema.Skipped) { result.warnings = append(result.warnings, s.String()) },
	})
	return result, refusedIf(errors.Is(err, dump.ErrUnsupported) || w.crossesSeries(t) && errors.Is(err, dump.ErrIncompatible), err)
}

func (w *world) importBackup(t *testing.T, c generate.Case) (copied, error) {
	result := w.resetScratch(t, c)
	repo, err := repository.Open(protocol.Destination{Cluster: "shop", ArchiveID: "one", Store: protocol.Store{Directory: t.TempDir()}})
	check(t, err)
	check(t, repo.Init(t.Context()))
	manifest := format.Logical{ID: "b"}
	manifest.Server.Version = w.source.version(t)
	backup, warnings, err := logical.Save(t.Context(), repo, manifest, logical.SaveOptions{
		Source: w.source.admin, Dialect: mysqltest.DialectAt(w.sourceRoot), Progress: func(protocol.Progress) {},
	})
	if err != nil {
		return result, refusedIf(protocol.CauseOf(err) == protocol.CauseNotDumpable, err)
	}
	before := w.scratch.inserts(t)
	err = logical.Load(t.Context(), repo, backup, logical.LoadOptions{
		Target: w.scratch.admin, Dialect: mysqltest.Dialect(t), Loaded: func(l dump.Imported) { result.warnings = l.Warnings },
	})
	if err != nil {
		// The server that wrote a backup has no reason to refuse it, unless the backup says so.
		inexact, early := w.inspect(t, repo, backup, warnings)
		return result, refusedIf((inexact || w.crossesSeries(t)) && protocol.CauseOf(err) == protocol.CauseImportFailed && w.scratch.inserts(t) <= before+early, err)
	}
	if !strings.Contains(strings.Join(result.warnings, " "), w.announced) {
		t.Errorf("the import does not warn of the other series: %q", result.warnings)
	}
	w.scratch.build(t, c, generate.Access)
	return result, nil
}

// inspect reports whether a backup has an inexact table, which a warning must name. It also counts the INSERT
// statements that precede the rows: the states of sequences, and the samples in a temporary table.
func (w *world) inspect(t *testing.T, repo *repository.Repository, backup format.Logical, warnings []string) (inexact bool, early int) {
	contents, err := logical.ReadContents(t.Context(), repo, backup, store.ReportProgress(func(protocol.Progress) {}).Start(protocol.StepImporting, 0))
	check(t, err)
	for _, table := range contents.Tables {
		inexact = inexact || table.Inexact != "" && strings.Contains(strings.Join(warnings, " "), table.String())
		inexact = inexact || strings.Contains(string(table.Create), "\n) ENGINE=MyISAM") // No Cluster's server allows it.
		early += len(table.Complete)
		if w.crossesSeries(t) && table.Sample != nil && table.Sample.Insert != "" {
			early++
		}
	}
	return inexact, early
}

func (s *server) inserts(t *testing.T) int {
	n, err := strconv.Atoi(s.rows(t, "SHOW GLOBAL STATUS LIKE 'Com_insert'")[0][1])
	check(t, err)
	return n
}

func (w *world) crossesSeries(t *testing.T) bool { return w.sourceRoot != mysqltest.Root(t) }

// restore uses the source as the recovered backup. Data of another series reaches a Restore through a logical backup.
func (w *world) restore(t *testing.T, c generate.Case) (copied, error) {
	from := w.source
	if w.crossesSeries(t) {
		imported, err := w.importBackup(t, c)
		if err != nil {
			return imported, err
		}
		from = imported.target
		from.do(t, c.Settings.Set("GLOBAL")) // A Job's server has the settings of its Cluster.
	}
	w.live.reset(t, c.Settings)
	w.live.build(t, c, generate.Access)
	job := protocol.RestoreJob{Name: "shop/undo", UID: "uid", Databases: from.databases(t)}
	// A Restore refuses a table that it cannot copy only if it is named. Otherwise it leaves it out, with a warning.
	for _, database := range job.Databases {
		for _, r := range from.rows(t, "SHOW FULL TABLES FROM "+flavor.Identifier(database)+" WHERE Table_type <> 'VIEW'") {
			job.Tables = append(job.Tables, protocol.TableName{Database: database, Name: r[0]})
		}
	}
	result := copied{target: w.live}
	for i, replace := range slices.Compact([]bool{false, c.Replace}) {
		job.ID, job.Replace = fmt.Sprintf("%016x", i+1), replace
		w.admit(t, &job)
		outcome, err := tablerestore.FromServer(t.Context(), from.admin, mysqltest.Dialect(t), job, logr.Discard())
		if err != nil {
			return result, refusedIf(protocol.CauseOf(err) == protocol.CauseTableUnsupported, err)
		}
		result.warnings = append(result.warnings, outcome.Warning)
	}
	return result, nil
}

// admit gives a Restore the account that the operator would.
func (w *world) admit(t *testing.T, job *protocol.RestoreJob) {
	ca, err := os.ReadFile(w.primary.PKI.CA)
	check(t, err)
	job.Cluster = protocol.ClusterLogin{Instances: []string{w.primary.Address()}, User: "cnmsql-restore-" + job.ID, Password: "Aa1-secret", CA: string(ca)}
	applier := declared.New(declared.Options{
		Server: w.primary.SQL, ControlUser: mysqltest.Accounts.Control.User, Primary: func() (int64, bool) { return 1, true },
	})
	var result protocol.DeclarationResult
	for _, a := range grants.RestoreAccounts(job) {
		result, err = applier.Apply(t.Context(), protocol.Declaration{
			Generation: 1, Owner: protocol.Owner{Kind: protocol.OwnerCluster, Name: "shop"}, Accounts: []protocol.DeclaredAccount{a},
		})
		check(t, err)
		if result.Accounts[0].Outcome == protocol.ItemApplied {
			return
		}
	}
	t.Fatalf("the Restore has no account: %+v", result)
}
