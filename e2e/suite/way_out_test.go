package suite

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/canal"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// An external replica, a CDC reader and an instance that is never promoted follow a Cluster across a failover. This
// runs the migration page's way out.
func TestWayOut(t *testing.T) {
	extended(featureReplica).parallel(t)
	bothFlavors(t, func(t *testing.T, e *framework.Environment, f framework.Flavor) {
		(&migration{target: f}).page("way-out-"+string(f.Name)).run(t, e)
	})
}

// reportsInstance is never promoted. It would otherwise win the election's tie.
const reportsInstance = "shop-2"

func (m *migration) createShop(t *testing.T, r *pageRun) {
	c := m.target.SmallCluster(r.key("shop"), 3)
	c.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{reportsInstance}}
	c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
		Additional: []api.ManagedService{{Name: "reports", SelectorType: api.ServiceNeverPromote}},
	}}
	must(t, r.e.Client.Create(t.Context(), c))
	explainReplica(t, r.e, r.key("shop"))
	server, err := r.e.StartPlainServer(t.Context(), r.key("new"), m.target, 100)
	must(t, err)
	r.servers["new"], r.values["client"] = server, server.Client()
	ready(t, r.e, r.key("shop"))
	password := secretValue(t, r.e, r.key("shop-app"), api.SecretKeyPassword)
	r.sqlOn(t, "new", "SET sql_log_bin = 0; CREATE USER app IDENTIFIED BY '"+password+"'; GRANT SELECT ON app.* TO app")
}

// prepareReaders does what the page leaves to the reader: it copies the CA to the external replica.
func (m *migration) prepareReaders(external string) func(*testing.T, *pageRun) {
	return func(t *testing.T, r *pageRun) {
		password, err := os.ReadFile(filepath.Join(r.dir, "reader-password"))
		must(t, err)
		r.values["reader password"] = string(password)
		must(t, r.run(t, fmt.Sprintf(`kubectl exec %s -- sh -c 'echo "$0" > %s/shop-ca.crt' "$(cat shop-ca.crt)"`, external, framework.PlainServerDir)))
		switch {
		case !m.back:
			m.cdc = startCDC(t, r, m.target)
			m.app = startApplicationOf(t, r.e, r.key("shop"), "shop-rw")
			m.app.expectReplicated(t, "shop-ro")
		case m.source.Name == api.FlavorMariaDB:
			r.sqlOn(t, external, "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos")
		}
	}
}

func (m *migration) expectReaders(external string) func(*testing.T, *pageRun) {
	return func(t *testing.T, r *pageRun) {
		g, shop := NewWithT(t), r.key("shop")
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(r.servers[external].SQL(context.Background(), "SHOW REPLICA STATUS"))
			}
		})
		m.app.expectReplicated(t, external)
		rotateInternalPasswords(t, r.e, shop)
		m.app.expectReplicated(t, external)
		if m.back {
			return
		}
		g.Expect(endpoints(t, r.e, r.key("shop-reports"))).To(ConsistOf(reportsInstance))
		m.app.crashPrimary(t, r.e, shop)
		g.Expect(status(t, r.e, shop).Status.CurrentPrimary).To(Equal("shop-3"))
		g.Expect(endpoints(t, r.e, r.key("shop-reports"))).To(ConsistOf(reportsInstance))
		becomesTrue(t, r.e, shop, api.ConditionSemiSyncReady)
		m.app.expectNothingLost(t, "shop-rw", "shop-reports", external)
		g.Eventually(func() ([]int64, error) {
			keys, err := m.cdc.inserted()
			return m.app.Ledger.Missing(keys), err
		}, replicaWithin, "200ms").Should(BeEmpty(), "acknowledged rows that the CDC reader missed")
	}
}

// cdcReader collects the keys that are inserted into the application's table, from the binary log.
type cdcReader struct {
	canal.DummyEventHandler

	mu     sync.Mutex
	keys   []int64
	failed error
}

// startCDC starts a reader at the primary's present position, with the page's account. The library reconnects by itself.
func startCDC(t *testing.T, r *pageRun, f framework.Flavor) *cdcReader {
	t.Helper()
	ca, err := os.ReadFile(filepath.Join(r.dir, "shop-ca.crt"))
	must(t, err)
	roots, host := x509.NewCertPool(), "shop-rw."+r.page.namespace+".svc"
	roots.AppendCertsFromPEM(ca)
	config := &canal.Config{
		Addr: host + ":3306", User: "reader", Password: r.values["reader password"], Flavor: string(f.Name), ServerID: 101,
		TLSConfig: &tls.Config{RootCAs: roots, ServerName: host, MinVersion: tls.VersionTLS12}, Dialer: r.e.Dial,
		HeartbeatPeriod: time.Second, ReadTimeout: 10 * time.Second, IncludeTableRegex: []string{`^app\.` + ledgerTable + "$"},
		Logger: slog.New(slog.DiscardHandler),
	}
	var c *canal.Canal
	NewWithT(t).Eventually(func() (err error) { c, err = canal.NewCanal(config); return err }, replicaWithin, "200ms").Should(Succeed())
	from, err := c.GetMasterGTIDSet()
	must(t, err)
	reader := &cdcReader{}
	c.SetEventHandler(reader)
	var running sync.WaitGroup
	running.Go(func() {
		err := c.StartFromGTID(from)
		reader.mu.Lock()
		defer reader.mu.Unlock()
		reader.failed = err
	})
	t.Cleanup(func() {
		c.Close()
		running.Wait()
	})
	return reader
}

func (c *cdcReader) OnRow(e *canal.RowsEvent) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, row := range e.Rows {
		key, ok := row[0].(int64)
		if !ok || e.Action != canal.InsertAction {
			return fmt.Errorf("unexpected %s of %v", e.Action, row)
		}
		c.keys = append(c.keys, key)
	}
	return nil
}

func (c *cdcReader) inserted() ([]int64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.keys), c.failed
}
