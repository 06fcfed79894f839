package job_test

import (
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/tablerestore"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// undoer is a primary with an archive, and one session of a client.
type undoer struct {
	*source
	client *sql.Conn
	// observe, if set, is called with each step of a Job.
	observe func(step string)
}

const undoID = "0123456789abcdef"

func newUndoer(t testing.TB, parameters map[string]string) *undoer {
	t.Helper()
	u := &undoer{source: newSource(t, protocol.Store{Directory: t.TempDir()}, parameters)}
	u.chunkSize = 1 << 20
	u.Exec(t, "SET GLOBAL innodb_flush_log_at_trx_commit = 0, sync_binlog = 0")
	var err error
	u.client, err = u.db.Conn(t.Context())
	check(t, err)
	t.Cleanup(func() { _ = u.client.Close() })
	u.admit(t, "")
	return u
}

// admit gives the Job the account that the operator would.
func (u *undoer) admit(t testing.TB, into string) {
	t.Helper()
	applier := declared.New(declared.Options{
		Server: u.SQL, ControlUser: mysqltest.Accounts.Control.User, Primary: func() (int64, bool) { return 1, true }, Log: mysqltest.Log(t, "accounts"),
	})
	job := u.job(t, protocol.Undo{}, into)
	for _, account := range grants.RestoreAccounts(&job) {
		result, err := applier.Apply(t.Context(), protocol.Declaration{
			Generation: 1, Owner: protocol.Owner{Kind: protocol.OwnerCluster, Name: "shop"}, Accounts: []protocol.DeclaredAccount{account},
		})
		check(t, err)
		if result.Accounts[0].Outcome == protocol.ItemApplied {
			return
		}
	}
	t.Fatal("the server refused every account of an undo")
}

func (u *undoer) job(t testing.TB, undo protocol.Undo, into string) protocol.RestoreJob {
	t.Helper()
	return protocol.RestoreJob{
		ID: undoID, Name: "default/undo", UID: "uid-1", Undo: &undo, Into: into, ArchiveWait: time.Minute,
		Source: protocol.Recovery{Store: u.destination.Store, Cluster: u.destination.Cluster, ArchiveID: u.destination.ArchiveID},
		Cluster: protocol.ClusterLogin{
			Instances: []string{u.Address()}, User: protocol.RestoreUserPrefix + undoID, Password: "Aa1-secret", CA: string(read(t, u.PKI.CA)),
		},
	}
}

// do runs statements in the client's session.
func (u *undoer) do(t testing.TB, statements ...string) {
	t.Helper()
	for _, q := range statements {
		if _, err := u.client.ExecContext(t.Context(), q); err != nil {
			t.Fatalf("%.300s: %v", q, err)
		}
	}
}

// commit runs statements as one transaction, and returns its GTID.
func (u *undoer) commit(t testing.TB, statements ...string) string {
	t.Helper()
	u.do(t, slices.Concat([]string{"BEGIN"}, statements, []string{"COMMIT"})...)
	return u.lastGTID(t)
}

func (u *undoer) lastGTID(t testing.TB) string {
	t.Helper()
	all := executed(t, u.db)
	if !mysqltest.IsMySQL(t) {
		return all.String()
	}
	source, _, _ := strings.Cut(all.String(), ":")
	return fmt.Sprint(source, ":", all.Last(source))
}

// undo runs a new Restore and, if that fails, its clean-up.
func (u *undoer) undo(t testing.TB, gtids string, undo protocol.Undo, into string) (result protocol.RestoreResult, err error) {
	t.Helper()
	undo.Transactions, err = protocol.ParseTransactions(gtids)
	check(t, err)
	job := u.job(t, undo, into)
	if result, err = u.run(t, job); err != nil {
		job.CleanUp = true
		_, cleanUpErr := u.run(t, job)
		check(t, cleanUpErr)
	}
	if left := u.get(t, "SHOW DATABASES LIKE 'cnmsql\\_restore\\_%'"); left != "" {
		t.Fatalf("the undo left %s", left)
	}
	_, _ = u.client.ExecContext(t.Context(), "DELETE FROM cnmsql_restore.ledger") // An early refusal creates no ledger.
	return result, err
}

// run runs the Job. It archives whenever the Job waits for that.
func (u *undoer) run(t testing.TB, job protocol.RestoreJob) (protocol.RestoreResult, error) {
	t.Helper()
	return tablerestore.Run(t.Context(), scratch.Scratch{TmpDir: t.TempDir()}, job, func(p protocol.Progress) {
		if u.observe != nil {
			u.observe(p.Step)
		}
		if strings.HasPrefix(p.Step, protocol.StepWaiting+": the archive") {
			u.archive(t)
		}
	}, mysqltest.Log(t, "undo"))
}

// get returns a result with spaces between columns, and a line for each row, sorted.
func (u *undoer) get(t testing.TB, query string) string {
	t.Helper()
	var lines []string
	check(t, sqlconn.Stream(t.Context(), u.client, query, func(_ []string, values []sql.RawBytes) error {
		texts := make([]string, len(values))
		for i, v := range values {
			if texts[i] = string(v); v == nil {
				texts[i] = "NULL"
			}
		}
		lines = append(lines, strings.Join(texts, " "))
		return nil
	}))
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// rows returns all rows of a database.
func (u *undoer) rows(t testing.TB, database string) string {
	t.Helper()
	var all []string
	for name := range strings.Lines(u.get(t, "SHOW TABLES FROM "+database)) {
		name = strings.TrimSpace(name)
		all = append(all, name+":", u.get(t, fmt.Sprintf("SELECT * FROM %s.`%s`", database, strings.ReplaceAll(name, "`", "``"))))
	}
	return strings.Join(all, "\n")
}
