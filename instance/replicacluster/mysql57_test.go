package replicacluster_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

var (
	beforeSeed57 = []string{
		"CREATE USER follow IDENTIFIED BY 'secret'",
		"GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO follow",
		"SET sql_mode = 'NO_AUTO_CREATE_USER,MYSQL40'", "CREATE DATABASE app CHARSET utf8mb4",
		"CREATE TABLE app.t (rank int PRIMARY KEY, a varchar(9), b varchar(9) CHARSET utf8, d datetime NOT NULL DEFAULT 0, j json)",
		"INSERT INTO app.t (rank, a, b, j) VALUES (1, '😀', 'é', JSON_OBJECT('a', JSON_ARRAY(1.50, CAST(1 AS UNSIGNED))))",
		"CREATE VIEW app.v AS SELECT rank FROM app.t",
		"CREATE FUNCTION app.f(p varchar(9) CHARSET utf8mb4) RETURNS int READS SQL DATA RETURN (SELECT COUNT(*) FROM app.t WHERE a = p)",
		"CREATE USER shop IDENTIFIED BY 'shop'", "GRANT SELECT, EXECUTE ON app.* TO shop", "GRANT UPDATE (rank, a) ON app.t TO shop",
		"CREATE USER dba IDENTIFIED WITH sha256_password BY 'dba'", "GRANT SUPER ON *.* TO dba",
	}
	afterSeed57 = []string{
		"CREATE TABLE app.later (a varchar(9) PRIMARY KEY, ts timestamp, zero timestamp) CHARSET utf8mb4",
		"INSERT INTO app.later (a) VALUES ('😀')", "INSERT INTO app.t (rank, b) VALUES (2, 'ü')", "UPDATE app.t SET b = 'ß' WHERE rank = 1",
		"CREATE PROCEDURE app.p() SELECT 1", "SET GLOBAL super_read_only = ON",
	}
	queries57 = []string{
		"SELECT *, COLLATION(a), JSON_TYPE(j->'$.a[1]') FROM app.t", "SELECT * FROM app.v", "SELECT app.f('😀')", "CALL app.p()",
		"SELECT later.*, COLLATION(later.a) FROM app.later JOIN app.t USING (a)",
		"SELECT COLUMN_NAME FROM information_schema.COLUMN_PRIVILEGES ORDER BY 1",
	}
)

func TestMySQL57IsCheckedCopiedAndFollowed(t *testing.T) {
	root := os.Getenv("CNMSQL_MYSQL57_ROOT")
	if root == "" {
		t.Skip("runs in make test-mysql57")
	}
	g, ctx := NewWithT(t), t.Context()
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	must(t, err)
	address, _ := listener.Addr().(*net.TCPAddr)
	must(t, listener.Close())
	cert, key := rsaPair(t)
	socket := mysqltest.StartPlain(t, root, "--skip-networking=0", "--bind-address=127.0.0.1", "--port="+strconv.Itoa(address.Port), "--ssl-cert="+cert, "--ssl-key="+key)
	admin, err := mysqltest.Connect(t, socket, "root", "").Conn(ctx)
	must(t, err)
	defer admin.Close()
	run := func(statements ...string) {
		for _, s := range statements {
			g.Expect(admin.ExecContext(ctx, s)).Error().NotTo(HaveOccurred(), s)
		}
	}
	run(beforeSeed57...)
	p := &pair{own: mysqltest.Start(t, "own", mysqltest.Options{}), lossFile: filepath.Join(t.TempDir(), "loss.json")}
	p.access = protocol.SourceAccess{Version: "1", Host: "127.0.0.1", Port: address.Port, User: "follow", Password: "secret", SSLMode: api.SSLRequired}

	blocking := func(server flavor.Server) []protocol.SourceProblem {
		return source.Blocking(source.Check(ctx, p.access, source.Requirements{Server: server, Seed: api.SeedDump, ServerIDBase: 100, Instances: 1}))
	}
	g.Expect(blocking(mysqltest.Flavor(t))).To(ConsistOf(HaveField("Reason", BeEquivalentTo(api.ReasonSourceTLS))), "this build has only TLS 1.1")
	p.access.SSLMode = api.SSLDisabled
	g.Expect(blocking(flavor.Server{Flavor: flavor.MySQL, Version: flavor.Version{Major: 8, Minor: 4}})).
		To(ConsistOf(HaveField("Reason", BeEquivalentTo(api.ReasonSourceVersion))))
	g.Expect(blocking(mysqltest.Flavor(t))).To(BeEmpty())

	from, err := source.Open(p.access)
	must(t, err)
	defer from.Close()
	must(t, p.own.SQL.SetSemiSync(ctx, false, false, 0))
	must(t, p.own.SQL.OpenWrites(ctx))
	g.Expect(dump.Copy(ctx, dump.Options{Source: from, Target: p.own.DB(t)})).Error().NotTo(HaveOccurred())
	must(t, p.own.SQL.SetReadOnly(ctx))
	must(t, p.own.SQL.AdmitClients(ctx))
	p.feed = p.connection(t)
	p.start(t, 0)
	run(afterSeed57...)
	state, problem := p.feed.Read(ctx)
	g.Expect(problem).To(BeNil())
	g.Expect(state).To(And(HaveField("ReadOnly", true), HaveField("Replicating", false)))
	p.awaitExecuted(t, state.Executed)
	p.await(t, (*role.Channel).Streams)
	g.Expect(source.ReadEvents(ctx, from)).To(HaveField("Enabled", BeEmpty()))

	must(t, p.own.Client(t, "dba", "dba").PingContext(ctx))
	for _, query := range queries57 {
		want, err := sqlconn.Rows(ctx, mysqltest.Connect(t, socket, "shop", "shop"), query)
		must(t, err)
		g.Expect(sqlconn.Rows(ctx, p.own.Client(t, "shop", "shop"), query)).To(Equal(want), query)
	}
}

// rsaPair writes a certificate and its key in the only form that the TLS library of 5.7 reads.
func rsaPair(t *testing.T) (cert, key string) {
	t.Helper()
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "old"}, NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	must(t, err)
	write := func(kind string, content []byte) string {
		path := filepath.Join(t.TempDir(), "tls.pem")
		must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}), 0o600))
		return path
	}
	return write("CERTIFICATE", der), write("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(private))
}
