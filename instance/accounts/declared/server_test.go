package declared_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	timeout = time.Minute
	// secret is in every password that must stay out of results and logs.
	secret = "s3cr3t"
)

// instance is a server with its Applier.
type instance struct {
	*mysqltest.Server
	*declared.Applier
	// generation is the Applier's input for the role. 0 means that it is not the primary.
	generation atomic.Int64
	kills      atomic.Int64
	// wantsPartialRevokes is the Applier's input for the spec.
	wantsPartialRevokes atomic.Bool
}

// cluster is a primary and a replica.
type cluster struct {
	primary, replica *instance
	client           mysqltest.Pair

	mu sync.Mutex
	// output has every log line and result.
	output strings.Builder
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	gomega.NewWithT(t).Eventually(condition).WithTimeout(timeout).WithPolling(20*time.Millisecond).Should(gomega.BeTrue(), what)
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	pki := mysqltest.NewPKI(t)
	c := &cluster{client: pki.Issue(t, "cnmsql-replication")}
	c.primary, c.replica = c.start(t, "a", pki), c.start(t, "b", pki)
	must(t, c.primary.SQL.OpenWrites(t.Context()))
	c.primary.generation.Store(1)
	must(t, c.replica.Follow(t.Context(), c.primary.Source(c.client)))
	must(t, c.replica.SQL.AdmitClients(t.Context()))
	return c
}

func (c *cluster) start(t *testing.T, name string, pki *mysqltest.PKI) *instance {
	t.Helper()
	i := &instance{Server: mysqltest.Start(t, name, mysqltest.Options{PKI: pki})}
	i.Applier = c.applier(i, timeout)
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = i.Applier.Run(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	return i
}

func (c *cluster) applier(i *instance, stuckAfter time.Duration) *declared.Applier {
	return declared.New(declared.Options{
		Server: i.SQL, ControlUser: mysqltest.Accounts.Control.User, StuckAfter: stuckAfter,
		Primary:             func() (int64, bool) { return i.generation.Load(), i.generation.Load() > 0 },
		WantsPartialRevokes: i.wantsPartialRevokes.Load,
		InitDB:              func() declared.InitDB { return declared.InitDB{Owner: "shop_owner", Database: "shop_prod"} },
		Kill: func() {
			i.kills.Add(1)
			i.Supervisor.Kill()
		},
		Log: funcr.New(func(_, line string) { c.record(line) }, funcr.Options{Verbosity: 9}),
	})
}

func (c *cluster) record(what any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintf(&c.output, "%+v\n", what)
}

func (i *instance) facts(t *testing.T) protocol.MySQL {
	t.Helper()
	m, err := i.SQL.Read(t.Context())
	must(t, err)
	return *m
}

// describe is what explains a statement that hangs.
func (i *instance) describe(t *testing.T) string {
	t.Helper()
	var text strings.Builder
	for _, query := range []string{
		"SELECT COMMAND, TIME, STATE FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Sleep'",
		"SHOW GLOBAL STATUS WHERE Variable_name LIKE 'Rpl_semi%' AND Value <> '0'",
	} {
		rows, err := mysql.Rows(t.Context(), i.SQL, query)
		fmt.Fprint(&text, rows, err)
	}
	return text.String()
}

// logsIn opens a connection through the socket.
func (i *instance) logsIn(t *testing.T, user, password string) bool {
	t.Helper()
	db := i.Local(t, user, password)
	defer db.Close()
	return db.PingContext(t.Context()) == nil
}

// can reports whether an account with the password secret may run a statement.
func (i *instance) can(t *testing.T, user, statement string) bool {
	t.Helper()
	db := i.Local(t, user, secret)
	defer db.Close()
	must(t, db.PingContext(t.Context()))
	_, err := db.ExecContext(t.Context(), statement)
	return err == nil
}

func (i *instance) grants(t *testing.T, user string) string {
	t.Helper()
	rows, err := mysql.Rows(t.Context(), i.SQL, "SHOW GRANTS FOR "+flavor.Account(user, "%"))
	must(t, err)
	return fmt.Sprint(rows)
}

func (c *cluster) caughtUp(t *testing.T) {
	t.Helper()
	eventually(t, "the replica catches up", func() bool {
		m := c.replica.facts(t)
		if m.Replication.SQLErrno != 0 {
			t.Fatalf("the applier stopped: %s", m.Replication.SQLError)
		}
		return m.Executed.Equal(c.primary.facts(t).Executed)
	})
}

func (c *cluster) semiSync(t *testing.T) {
	t.Helper()
	must(t, c.primary.SQL.SetSemiSync(t.Context(), true, false, 1))
	must(t, c.replica.SQL.SetSemiSync(t.Context(), false, true, 0))
	eventually(t, "the replica acknowledges", func() bool { return c.primary.facts(t).SemiSync.Clients == 1 })
}

func (c *cluster) switchOver(t *testing.T) {
	t.Helper()
	ctx, from, to := t.Context(), c.primary, c.replica
	generation := from.generation.Swap(0)
	must(t, from.SQL.Demote(ctx, mysql.DemoteOptions{Admit: true}))
	c.caughtUp(t)
	must(t, to.SQL.ResetReplicaAll(ctx))
	must(t, from.SQL.SetSemiSync(ctx, false, true, 0))
	must(t, to.SQL.SetSemiSync(ctx, false, false, 0))
	must(t, from.Follow(ctx, to.Source(c.client)))
	must(t, to.SQL.OpenWrites(ctx))
	to.generation.Store(generation + 1)
	c.primary, c.replica = to, from
}

func user(name string, grants ...protocol.DeclaredGrant) protocol.Declaration {
	return protocol.Declaration{
		Owner:    protocol.Owner{Kind: protocol.OwnerDatabaseUser, Name: name},
		Accounts: []protocol.DeclaredAccount{{Name: name, Password: secret, Grants: grants}},
	}
}

func on(target string, privileges ...string) protocol.DeclaredGrant {
	return protocol.DeclaredGrant{On: target, Privileges: privileges}
}

// apply returns the results of all items, the schema's first.
func (c *cluster) apply(t *testing.T, d protocol.Declaration) []protocol.ItemResult {
	t.Helper()
	d.Generation = c.primary.generation.Load()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	result, err := c.primary.Apply(ctx, d)
	if ctx.Err() != nil {
		t.Fatalf("the change hangs\nprimary: %s\nreplica: %s", c.primary.describe(t), c.replica.describe(t))
	}
	must(t, err)
	c.record(result.Accounts)
	if result.Schema != nil {
		return append([]protocol.ItemResult{*result.Schema}, result.Accounts...)
	}
	return result.Accounts
}

// converge applies a declaration, and checks that applying it again writes nothing.
func (c *cluster) converge(t *testing.T, d protocol.Declaration) {
	t.Helper()
	for _, r := range c.apply(t, d) {
		if r.Outcome != protocol.ItemApplied {
			t.Fatalf("not applied: %+v", r)
		}
	}
	c.unchanged(t, d, protocol.ItemApplied)
}

// unchanged checks that every item has an outcome, and that nothing is written.
func (c *cluster) unchanged(t *testing.T, d protocol.Declaration, want protocol.ItemOutcome) {
	t.Helper()
	before := c.primary.facts(t).Executed
	for _, r := range c.apply(t, d) {
		if r.Outcome != want || len(r.Changes) > 0 || (r.Message == "") != (want == protocol.ItemApplied) {
			t.Fatalf("want %s and no change, got %+v", want, r)
		}
	}
	if after := c.primary.facts(t).Executed; !after.Equal(before) {
		t.Fatalf("the executed set grew from %s to %s", before, after)
	}
}
