package provision_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

const waitTimeout = 3 * time.Minute

// steps collects the progress reports of a provisioning.
type steps struct {
	mu   sync.Mutex
	list []protocol.Provision
	done bool
}

func (s *steps) take(p *protocol.Provision) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p == nil {
		s.done = true
		return
	}
	s.list = append(s.list, *p)
}

// names are the steps without repetitions.
func (s *steps) names() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []string
	for _, p := range s.list {
		out = append(out, p.Step)
	}
	return slices.Compact(out)
}

func (s *steps) last() protocol.Provision {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) == 0 {
		return protocol.Provision{}
	}
	return s.list[len(s.list)-1]
}

// plan returns the Plan for the first instance of a Cluster.
func plan(t testing.TB, s *mysqltest.Server) (provision.Plan, *steps) {
	told := &steps{}
	return provision.Plan{
		ClusterUID: "cluster", Instance: s.Name, Layout: s.Layout, Dialect: mysqltest.Dialect(t),
		Origin:   func(context.Context) (provision.Origin, error) { return provision.InitDB, nil },
		Accounts: func(context.Context) (provision.Accounts, error) { return mysqltest.Accounts, nil },
		Database: func(context.Context) (provision.Database, error) {
			return provision.Database{Name: "my_app", Owner: provision.Account{User: "owner", Password: `o'w"n\er;é`}}, nil
		},
		Donor:      func(context.Context) (flavor.Source, error) { return flavor.Source{}, errors.New("no donor") },
		Command:    func(context.Context) (mysqld.Command, error) { return s.Command(), nil },
		Reaper:     s.Reaper,
		Supervisor: s.Supervisor, Server: s.SQL,
		Progress:     told.take,
		Log:          mysqltest.Log(t, s.Name),
		FirstBackoff: 50 * time.Millisecond,
	}, told
}

func ensure(t testing.TB, p provision.Plan) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	v, err := provision.Ensure(ctx, p)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(v.Release)
}

func read(t testing.TB, s *mysqltest.Server) *protocol.MySQL {
	t.Helper()
	m, err := s.SQL.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func stage(t testing.TB, s *mysqltest.Server) volume.Stage {
	t.Helper()
	st, err := volume.ReadState(s.Layout.State)
	if err != nil || st == nil {
		t.Fatalf("no state: %v", err)
	}
	return st.Stage
}

// The subtests follow one volume through its life. Each starts from the state that the previous one left.
func TestFirstInstance(t *testing.T) {
	parameters := map[string]string{"autocommit": "OFF", "sql_mode": "NO_BACKSLASH_ESCAPES,ONLY_FULL_GROUP_BY", "innodb_force_primary_key": "ON"}
	if mysqltest.IsMySQL(t) {
		parameters = map[string]string{
			"autocommit": "OFF", "loose_authentication_policy": "sha256_password,,", "loose_default_authentication_plugin": "sha256_password",
		}
	}
	s := mysqltest.New(t, "c1-1", mysqltest.Options{Parameters: parameters})
	if err := os.MkdirAll(filepath.Join(s.Layout.Data, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, part := range []struct {
		name string
		test func(*testing.T, *mysqltest.Server)
	}{
		{"an interrupted initialization is recorded", initialisationCutShort},
		{"and is repeated, as is one whose statements fail", initialisedInTheEnd},
		{"the new server has what was asked for", hasWhatWasAskedFor},
		{"a second start leaves the data alone", startedAgain},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.test(t, s) }) {
			return
		}
	}
}

func initialisationCutShort(t *testing.T, s *mysqltest.Server) {
	g := gomega.NewWithT(t)
	p, _ := plan(t, s)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := provision.Ensure(ctx, p)
		done <- err
	}()
	g.Eventually(filepath.Join(s.Layout.Data, "ibdata1")).WithTimeout(waitTimeout).Should(gomega.BeAnExistingFile())
	cancel()
	g.Expect(<-done).To(gomega.MatchError(context.Canceled))
	g.Expect(stage(t, s)).To(gomega.Equal(volume.Initialising))
	g.Expect(os.WriteFile(filepath.Join(s.Layout.Binlog, "binlog.000001"), []byte("rest"), 0o600)).To(gomega.Succeed())
}

var ownerPassword = `o'w"n\er;é`

const (
	severalStatements = `USE my_app
CREATE TABLE u (id INT PRIMARY KEY); -- it's a comment;
DELIMITER $$
CREATE PROCEDURE p() BEGIN INSERT INTO u VALUES (1); INSERT INTO u VALUES (2); END$$
DELIMITER ;
CALL p();
SELECT * FROM u\G
`
	oneCompoundStatement = "CREATE PROCEDURE q() BEGIN DO 1; DO 2; END;"
)

func initialisedInTheEnd(t *testing.T, s *mysqltest.Server) {
	g := gomega.NewWithT(t)
	p, told := plan(t, s)
	content := provision.Database{
		Name: "my_app", CharacterSet: "utf8mb4", Collation: "utf8mb4_bin",
		Owner: provision.Account{User: "owner", Password: ownerPassword},
	}
	tries := 0
	p.Database = func(context.Context) (provision.Database, error) {
		tries++
		second := `INSERT INTO my_app.t VALUES (1, CURRENT_USER()), (2, "quotes;")`
		if tries == 1 {
			second = "DO 1;\nCREATE GARBAGE 'secret'"
		}
		content.PostInitSQL = []string{
			"\ufeffCREATE TABLE my_app.t (id INT PRIMARY KEY, who VARCHAR(99))", second, severalStatements, oneCompoundStatement,
			"SET autocommit = 0", "INSERT INTO my_app.t VALUES (3, 'left open')",
		}
		return content, nil
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // Ensure would retry forever
	defer cancel()
	v, err := provision.Ensure(ctx, p)
	if err != nil {
		t.Fatalf("%v; last told: %+v", err, told.last())
	}
	v.Release()
	t.Logf("two initialisations took %v", time.Since(began))
	last := told.last()
	g.Expect(last.LastError).To(gomega.ContainSubstring("spec.bootstrap.initdb.postInitSQL[1]: the statement at line 2: Error 1064"))
	g.Expect(last.LastError).NotTo(gomega.ContainSubstring("secret"))
	g.Expect(last.Attempts).To(gomega.BeEquivalentTo(1))
	g.Expect(tries).To(gomega.Equal(2))
	g.Expect(told.done).To(gomega.BeTrue())
	g.Expect(stage(t, s)).To(gomega.Equal(volume.Complete))
	g.Expect(filepath.Glob(filepath.Join(s.Dir, "*.initialise"))).To(gomega.BeEmpty())
}

func hasWhatWasAskedFor(t *testing.T, s *mysqltest.Server) {
	m := read(t, s)
	if m.Writable() || !m.SuperReadOnly {
		t.Error("the new server is writable")
	}
	// The database, its owner, the grant and eight postInitSQL statements. The built-in accounts are not logged.
	queries, executed := mariadbContent, "0-"+m.ServerUUID+"-11"
	if mysqltest.IsMySQL(t) {
		queries, executed = mysqlContent, m.ServerUUID+":1-11"
	}
	if m.Executed.String() != executed {
		t.Errorf("executed %s, want %s", m.Executed, executed)
	}
	expectRows(t, s, queries)
	expectRows(t, s, map[string]string{
		"SELECT GROUP_CONCAT(who ORDER BY id) FROM my_app.t":                                           "root@localhost,quotes;,left open",
		"SELECT DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'my_app'":  "utf8mb4_bin",
		"SELECT COUNT(*) FROM mysql.user WHERE user = 'root'":                                          "1",
		"SELECT CONVERT(x509_subject USING utf8mb4) FROM mysql.user WHERE user = 'cnmsql_replication'": mysqltest.ReplicationSubject,
		"SELECT db FROM mysql.db WHERE user = 'owner'":                                                 `my\_app`,
		"SELECT COUNT(*) FROM my_app.u":                                                                "2",
		"SELECT COUNT(*) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'my_app'":             "2",
	})
	internalAccountsIgnoreLimits(t, s)
	owner := s.Client(t, "owner", ownerPassword)
	if err := owner.PingContext(t.Context()); err == nil || !m.Offline {
		t.Errorf("a server that has no role yet lets clients in: %v", err)
	}
	if err := s.SQL.AdmitClients(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := owner.ExecContext(t.Context(), "SELECT * FROM my_app.t"); err != nil {
		t.Errorf("the owner: %v", err)
	}
	ownerCreatesStoredPrograms(t, s)
}

func ownerCreatesStoredPrograms(t *testing.T, s *mysqltest.Server) {
	t.Helper()
	g := gomega.NewWithT(t)
	g.Expect(s.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	owner := s.Client(t, "owner", ownerPassword)
	for _, statement := range []string{
		"CREATE TRIGGER my_app.stamp BEFORE INSERT ON my_app.u FOR EACH ROW SET NEW.id = NEW.id + 1",
		"CREATE FUNCTION my_app.f() RETURNS CHAR(36) RETURN UUID()",
		"DROP TRIGGER my_app.stamp",
	} {
		g.Expect(owner.ExecContext(t.Context(), statement)).Error().NotTo(gomega.HaveOccurred(), statement)
	}
}

// Limits that the user sets for all accounts lock out neither the manager nor the replicas.
func internalAccountsIgnoreLimits(t *testing.T, s *mysqltest.Server) {
	t.Helper()
	before := s.Query(t, "SELECT @@global.max_user_connections")
	s.Exec(t, "SET GLOBAL max_user_connections = 1")
	defer s.Exec(t, "SET GLOBAL max_user_connections = "+before)
	control := s.Local(t, mysqltest.Accounts.Control.User, mysqltest.Accounts.Control.Password)
	for range 3 {
		c, err := control.Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
}

func startedAgain(t *testing.T, s *mysqltest.Server) {
	before := read(t, s)
	if err := s.Supervisor.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	p, told := plan(t, s)
	p.Origin = func(context.Context) (provision.Origin, error) {
		t.Error("asked where complete data come from")
		return "", nil
	}
	ensure(t, p)
	s.Run(t)
	if after := read(t, s); !after.Executed.Equal(before.Executed) || after.ServerUUID != before.ServerUUID {
		t.Errorf("executed %s, then %s", before.Executed, after.Executed)
	}
	if !told.done || len(told.names()) > 0 {
		t.Errorf("told %v", told.names())
	}
}

// The message asks the user to empty the volume. Nothing else is needed.
func TestForeignDataIsRefusedUntilVolumeIsEmptied(t *testing.T) {
	g := gomega.NewWithT(t)
	s := mysqltest.New(t, "c1-1", mysqltest.Options{})
	file := filepath.Join(s.Layout.Data, "precious")
	if err := errors.Join(os.MkdirAll(s.Layout.State, 0o700), os.MkdirAll(s.Layout.Data, 0o700), os.WriteFile(file, []byte("data"), 0o600)); err != nil {
		t.Fatal(err)
	}
	p, told := plan(t, s)
	type end struct {
		volume *provision.Volume
		err    error
	}
	ended := make(chan end, 1)
	go func() {
		v, err := provision.Ensure(t.Context(), p)
		ended <- end{v, err}
	}()
	for says, state := range map[string]*volume.State{
		"that the operator did not create": nil,
		"the Cluster with UID another":     {ClusterUID: "another", Instance: "c1-1", Stage: volume.Initialising},
		`belongs to instance "c1-2"`:       {ClusterUID: "cluster", Instance: "c1-2", Stage: volume.Complete},
	} {
		if state != nil {
			g.Expect(volume.WriteState(s.Layout.State, *state)).To(gomega.Succeed())
		} else {
			g.Expect(os.RemoveAll(filepath.Join(s.Layout.State, "state.json"))).To(gomega.Succeed())
		}
		g.Eventually(func() string { return told.last().LastError }).WithTimeout(waitTimeout).Should(gomega.ContainSubstring(says))
		g.Expect(os.ReadFile(file)).To(gomega.BeEquivalentTo("data"))
	}
	if last := told.last(); !strings.HasPrefix(last.Step, "Foreign") || last.Attempts != 1 {
		t.Errorf("told %+v", last)
	}
	for _, dir := range []string{s.Layout.State, s.Layout.Data} {
		g.Expect(os.RemoveAll(dir)).To(gomega.Succeed())
	}
	var last end
	g.Eventually(ended).WithTimeout(waitTimeout).Should(gomega.Receive(&last))
	g.Expect(last.err).NotTo(gomega.HaveOccurred())
	last.volume.Release()
	g.Expect(stage(t, s)).To(gomega.Equal(volume.Complete))
}

func TestJoinerClonesPrimary(t *testing.T) {
	tier.Slow(t)
	mysqltest.OnlyMySQL(t, "CLONE")
	g := gomega.NewWithT(t)
	pki := mysqltest.NewPKI(t)
	primary := mysqltest.Start(t, "c1-1", mysqltest.Options{PKI: pki})
	if err := primary.SQL.OpenWrites(t.Context()); err != nil {
		t.Fatal(err)
	}
	primary.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)", "INSERT INTO app.t VALUES (1), (2)")
	donor, dump := primary.Source(pki.Issue(t, "cnmsql-replication")), dumpBufferPool(t, primary)

	s := mysqltest.New(t, "c1-2", mysqltest.Options{PKI: pki})
	p, told := plan(t, s)
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	wrong := donor
	wrong.Password = "wrong"
	asked, commands := 0, 0
	p.Donor = func(context.Context) (flavor.Source, error) {
		if asked++; asked == 2 { // the first clone is interrupted
			return wrong, nil
		}
		return donor, nil
	}
	p.Command = func(context.Context) (mysqld.Command, error) {
		commands++
		return s.Command(), nil
	}

	p.Progress = told.take
	before := cutShort(t, p)

	began := time.Now()
	ensure(t, p)
	t.Logf("joined after %v, by way of %v", time.Since(began), told.names())
	if asked != 3 || commands != 2 {
		t.Errorf("%d donors, %d initialisations: a refused login needs no new server", asked, commands)
	}
	g.Expect(os.ReadFile(filepath.Join(s.Layout.Data, "ib_buffer_pool"))).To(gomega.Equal(dump))
	clone, donated := read(t, s), read(t, primary)
	if !clone.Executed.Equal(donated.Executed) || clone.ServerUUID == donated.ServerUUID || clone.Writable() {
		t.Errorf("the clone: %+v\nthe primary: %+v", clone, donated)
	}
	if clone.ServerUUID == before {
		t.Errorf("the re-cloned server has its previous UUID, %s", before)
	}
	if stage(t, s) != volume.Complete || !slices.Contains(told.names(), "cloning") || !told.done {
		t.Errorf("the volume is %s, reported %v", stage(t, s), told.names())
	}
	if st := s.Supervisor.State(); st.Restarts != 0 {
		t.Errorf("the restart of the clone counts as a failure: %+v", st)
	}
	primary.Exec(t, "INSERT INTO app.t VALUES (3)")
	if err := s.Follow(t.Context(), donor); err != nil {
		t.Fatal(err)
	}
	want := read(t, primary).Executed
	g.Eventually(func() bool { return read(t, s).Executed.Contains(want) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
}

// cutShort cancels a provisioning once some data is copied, and returns the server's UUID. The clone is throttled so
// that this happens midway. If the machine copies everything before the throttle applies, it happens before the server
// starts on the data.
func cutShort(t *testing.T, p provision.Plan) string {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	donor, report := p.Donor, p.Progress
	p.Donor = func(ctx context.Context) (flavor.Source, error) {
		if err := p.Server.Execute(ctx, "SET GLOBAL clone_max_data_bandwidth = 1"); err != nil { // MiB/s
			t.Fatal(err)
		}
		return donor(ctx)
	}
	p.Progress = func(w *protocol.Provision) {
		report(w)
		if w != nil && w.Percent > 0 {
			t.Logf("cut short at %d percent", w.Percent)
			cancel()
		}
	}
	if _, err := provision.Ensure(ctx, p); !errors.Is(err, context.Canceled) {
		t.Fatalf("cut short: %v", err)
	}
	if st := p.Supervisor.State(); st.Pid != 0 {
		t.Errorf("a server is left behind: %+v", st)
	}
	st, err := volume.ReadState(p.Layout.State)
	if err != nil || st.Stage != volume.Joining {
		t.Errorf("the volume is %+v, %v", st, err)
	}
	uuid, err := os.ReadFile(filepath.Join(p.Layout.Data, "auto.cnf"))
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(uuid), "server-uuid=")
	return strings.TrimSpace(text)
}

func TestStalledCloneIsRestarted(t *testing.T) {
	tier.Slow(t)
	mysqltest.OnlyMySQL(t, "CLONE")
	pki := mysqltest.NewPKI(t)
	primary := mysqltest.Start(t, "c1-1", mysqltest.Options{PKI: pki})
	donor := primary.Source(pki.Issue(t, "cnmsql-replication"))
	// By default a clone fails by itself once the donor has not responded for 10 s.
	s := mysqltest.New(t, "c1-2", mysqltest.Options{PKI: pki, Parameters: map[string]string{"connect_timeout": "60"}})
	p, told := plan(t, s)
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	p.Donor = func(context.Context) (flavor.Source, error) { return donor, nil }
	p.Standstill = 15 * time.Second // after its last byte a clone still waits for the disk
	resume, said := primary.Hang(t), ""
	p.Progress = func(w *protocol.Provision) {
		told.take(w)
		if w != nil && w.Attempts == 1 && said == "" {
			said = w.LastError
			resume()
		}
	}
	ensure(t, p)
	if !strings.Contains(said, "the clone stalled at 0 percent for 15s") {
		t.Errorf("told %q", said)
	}
	if n := told.last().Attempts; n != 1 {
		t.Errorf("%d attempts: the next one is made on a server that hangs in no clone", n)
	}
	if clone, donated := read(t, s), read(t, primary); !clone.Executed.Equal(donated.Executed) {
		t.Errorf("the clone: %+v\nthe primary: %+v", clone, donated)
	}
}
