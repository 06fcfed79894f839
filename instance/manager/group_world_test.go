package manager

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// groupTimeout bounds every wait for a group. A join takes seconds, and much longer on a loaded machine.
const groupTimeout = 2 * time.Minute

// testGroup is a Cluster in the mode groupReplication. The test is its operator.
type testGroup struct {
	*cluster
	members map[string]*member
	primary *member
	// next is the last id that was tried, and acknowledged has those whose commit returned.
	next         atomic.Int64
	acknowledged sync.Map
}

func newTestGroup(t *testing.T) *testGroup {
	t.Helper()
	inNamespaces(t)
	g := &testGroup{cluster: newCluster(t, false), members: map[string]*member{}}
	g.must(assignAddresses(g.number))
	g.mode, g.ports = api.ReplicationGroup, map[string]uint16{"c-2": 3307, "c-3": 3308}
	g.api.Change(func(o *api.Cluster) {
		o.Spec.Replication.Mode, o.Spec.PrimaryUpdateStrategy = g.mode, api.UpdateUnsupervised
		o.Status.GroupReplication = &api.GroupReplicationStatus{GroupName: uuid.NewString()}
	})
	return g
}

func online(r protocol.Report) bool { return r.Group().Serves() && !r.MySQL.Offline }

// add starts instance n and admits it once it has data.
func (g *testGroup) add(n int) *member {
	g.t.Helper()
	name := fmt.Sprintf("c-%d", n)
	g.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = append(o.Status.InstanceNames, name) })
	m := g.start(n)
	g.members[name] = m
	r := m.await("provisioned", groupTimeout, func(r protocol.Report) bool { return r.MySQL != nil && r.Provision == nil })
	if n > 1 && r.Group().Joined() {
		g.t.Errorf("%s joined before it was admitted", name)
	}
	g.api.Change(func(o *api.Cluster) {
		s := o.Status.GroupReplication
		s.Admitted = append(s.Admitted, name)
	})
	m.await("ONLINE", groupTimeout, online)
	return m
}

// first bootstraps the group with c-1.
func (g *testGroup) first() {
	g.t.Helper()
	g.transition(api.TransitionBootstrap, "", "c-1")
	g.add(1)
	g.mirror()
}

// mirror waits for a writable primary other than the former ones, and records it.
func (g *testGroup) mirror(former ...*member) {
	g.t.Helper()
	var view protocol.ViewID
	NewWithT(g.t).Eventually(func() bool {
		for _, m := range g.members {
			// The first member of a restarted group refuses clients until others join, which needs the new view.
			r := m.reporter.Report()
			first := r.Group().Serves() && len(r.Group().Members) == 1 && len(g.members) > 2
			if writable(r) && (online(r) || first) && r.Group().View != "" && !slices.Contains(former, m) {
				g.primary, view = m, r.Group().View
				return true
			}
		}
		return false
	}, groupTimeout, 5*time.Millisecond).Should(BeTrue(), "no new primary")
	g.api.Change(func(o *api.Cluster) {
		s := &o.Status
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PrimaryTransition = g.primary.Instance, s.CurrentPrimaryGeneration+1, nil
		s.GroupReplication.Bootstrapped, s.GroupReplication.ViewID = true, string(view)
	})
	generation := g.api.Status().CurrentPrimaryGeneration
	g.primary.await("in the new generation", groupTimeout, func(r protocol.Report) bool { return r.Role.Generation == generation })
}

// awaitWhole waits until every member is ONLINE and has executed what the primary has now.
func (g *testGroup) awaitWhole() {
	g.t.Helper()
	executed := g.primary.commit()
	for _, m := range g.members {
		m.await("caught up", groupTimeout, func(r protocol.Report) bool { return online(r) && r.MySQL.Executed.Contains(executed) })
	}
}

func (g *testGroup) secondary() *member {
	for _, name := range slices.Sorted(maps.Keys(g.members)) {
		if m := g.members[name]; m != g.primary {
			return m
		}
	}
	return nil
}

// restart runs the bootstrap protocol with all members. change gets what the group starts from.
func (g *testGroup) restart(change func(s *api.GroupReplicationStatus, held gtid.Set)) {
	g.t.Helper()
	g.transition(api.TransitionBootstrap, "", "")
	attempt := g.api.Status().PrimaryTransition.Attempt
	var target string
	var most gtid.Set
	for _, m := range g.members {
		a := m.await("stopped for the bootstrap", groupTimeout, func(r protocol.Report) bool {
			a := r.Membership.Bootstrap
			return a != nil && a.Attempt == attempt && a.Outcome == protocol.BootstrapStopped
		}).Membership.Bootstrap
		if a.Held.Contains(most) {
			target, most = m.Instance, a.Held
		}
	}
	g.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition.To = target
		change(o.Status.GroupReplication, most)
	})
	g.mirror()
}

// whileWriting runs do while several clients insert rows through every member that takes them.
func (g *testGroup) whileWriting(do func()) {
	ctx, stop := context.WithCancel(g.t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	var written atomic.Int64
	for _, m := range g.members {
		db := m.client()
		defer db.Close()
		for range 3 {
			clients.Go(func() {
				for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
					if writable(m.reporter.Report()) && g.insert(ctx, db) == nil {
						written.Add(1)
					}
				}
			})
		}
	}
	awaitWrites := func() {
		NewWithT(g.t).Eventually(written.Load, groupTimeout).Should(BeNumerically(">", written.Load()+10))
	}
	awaitWrites()
	do()
	awaitWrites()
}

func (g *testGroup) insert(ctx context.Context, db *sql.DB) error {
	id := g.next.Add(1)
	_, err := db.ExecContext(ctx, fmt.Sprintf("INSERT INTO ledger VALUES (%d)", id))
	if err == nil {
		g.acknowledged.Store(fmt.Sprint(id), true)
	}
	return err
}

// column returns the first column of a query.
func (m *member) column(query string) (values []string) {
	m.c.t.Helper()
	m.c.must(m.server.Ask(m.c.t.Context(), query, func(_ []string, row []sql.RawBytes) { values = append(values, string(row[0])) }))
	return values
}

func (m *member) ledger() []string { return m.column("SELECT id FROM app.ledger ORDER BY id") }

// expectLedger checks that every member has every acknowledged row.
func (g *testGroup) expectLedger() {
	g.t.Helper()
	g.awaitWhole()
	for _, m := range g.members {
		rows := m.ledger()
		for id := range g.acknowledged.Range {
			if !slices.Contains(rows, id.(string)) {
				g.t.Fatalf("%s lacks the acknowledged row %s", m.Instance, id)
			}
		}
	}
}
