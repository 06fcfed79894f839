package lag

import (
	"context"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// reporter reports a real server in a role.
type reporter struct {
	server *mysqltest.Server
	role   string
}

func (r reporter) report(ctx context.Context) protocol.Report {
	m, _ := r.server.SQL.Read(ctx) // nil if the server does not respond, as in a real report
	return protocol.Report{Instance: r.server.Name, Role: protocol.Role{Name: r.role}, MySQL: m}
}

func (r reporter) Ask(ctx context.Context, _ []string) []protocol.Report {
	return []protocol.Report{r.report(ctx)}
}

func TestLagOfARealReplicaInAnotherTimeZone(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "lag without a heartbeat table")
	g, ctx, pki := gomega.NewWithT(t), t.Context(), mysqltest.NewPKI(t)
	primary := mysqltest.Start(t, "primary", mysqltest.Options{PKI: pki})
	replica := mysqltest.Start(t, "replica", mysqltest.Options{PKI: pki})
	g.Expect(primary.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	primary.Exec(t, "SET GLOBAL time_zone = '+09:00'", "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)")
	g.Expect(replica.Follow(ctx, primary.Source(pki.Issue(t, "cnmsql-replication")))).To(gomega.Succeed())

	c := &api.Cluster{}
	c.Default()
	c.Spec.Replication.Heartbeat.Interval = &metav1.Duration{Duration: api.MinHeartbeatInterval}
	c.Status = api.ClusterStatus{CurrentPrimary: primary.Name, CurrentPrimaryServerUUID: strconv.Itoa(primary.Port), CurrentPrimaryGeneration: 1}
	meter := New(Options{
		Cluster: func() *api.Cluster { return c }, Report: func() protocol.Report { return reporter{replica, role.Replica}.report(ctx) },
		Peers: reporter{primary, role.Primary}, File: filepath.Join(replica.Dir, "lag.json"), Clock: clock.Boot{},
	})
	agenttest.Background(t, meter.Run)
	lagIs := func(comparison string, bound time.Duration) {
		t.Helper()
		g.Eventually(func(g gomega.Gomega) {
			lag, known := (&protocol.Report{Heartbeat: meter.State()}).Lag()
			g.Expect(known).To(gomega.BeTrue())
			g.Expect(lag).To(gomega.BeNumerically(comparison, bound))
		}).WithTimeout(time.Minute).Should(gomega.Succeed())
	}
	lagIs("<", time.Second)

	// The applier waits for the lock.
	conn, err := replica.Control(t).Conn(ctx)
	g.Expect(err).To(gomega.Succeed())
	defer conn.Close()
	g.Expect(conn.ExecContext(ctx, "LOCK TABLES app.t READ")).Error().To(gomega.Succeed())
	primary.Exec(t, "INSERT INTO app.t VALUES (1)")
	written := primary.Query(t, "SELECT @@gtid_binlog_pos")
	lagIs(">", 2*time.Second)
	g.Expect(conn.ExecContext(ctx, "UNLOCK TABLES")).Error().To(gomega.Succeed())
	lagIs("<", time.Second)
	g.Expect(primary.Query(t, "SELECT @@gtid_binlog_pos")).To(gomega.Equal(written), "measuring writes nothing")
}
