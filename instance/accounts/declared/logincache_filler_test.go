package declared

import (
	"net/netip"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// plainLogin reports whether the server's own client logs in without TLS and without the public key.
func plainLogin(t *testing.T, s *mysqltest.Server, l Login) bool {
	t.Helper()
	command := mysqltest.Command(s.Root, "usr/bin/mysql", "--no-defaults", "--ssl-mode=DISABLED", "--host=127.0.0.1",
		"--port="+strconv.Itoa(s.Port), "--user="+l.User, "--password="+string(l.Password), "--execute=DO 1")
	command.Output = func(string) {}
	p, err := s.Reaper.Start(command)
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	exit, err := p.Wait(t.Context())
	NewWithT(t).Expect(err).NotTo(HaveOccurred())
	return exit.Code == 0
}

func TestClientsWithoutTLSCanLogIn(t *testing.T) {
	mysqltest.OnlyMySQL(t, "caching_sha2_password")
	g, s := NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	run := func(statements ...string) {
		t.Helper()
		for _, statement := range statements {
			g.Expect(s.SQL.Execute(t.Context(), statement)).To(Succeed())
		}
	}
	const strict = " FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME UNBOUNDED"
	run("SET GLOBAL read_only = OFF, GLOBAL offline_mode = OFF", "CREATE USER app IDENTIFIED BY 'a'",
		"CREATE USER twin IDENTIFIED BY 'a', twin@localhost IDENTIFIED BY 'b'"+strict, "CREATE USER net@'127.0.0.0/8' IDENTIFIED BY 'a'",
		"CREATE USER changed IDENTIFIED BY 'b'"+strict, "CREATE USER shadowed IDENTIFIED BY 'a', shadowed@'%o%' IDENTIFIED BY 'b'"+strict,
		"CREATE USER shut IDENTIFIED BY 'a' ACCOUNT LOCK", "CREATE USER secured IDENTIFIED BY 'a' REQUIRE SSL",
		"CREATE USER stale IDENTIFIED BY 'a' PASSWORD EXPIRE", "CREATE USER hourly IDENTIFIED BY 'a' WITH MAX_CONNECTIONS_PER_HOUR 1")
	usable := []Login{{"app", "a"}, {"twin", "a"}, {"net", "a"}, {"shadowed", "a"}}
	others := []Login{{"app", "next"}, {"changed", "a"}, {"shut", "a"}, {"secured", "a"}, {"stale", "a"}, {"hourly", "a"}, {"missing", "a"}}
	logins, started := slices.Concat(others, usable), time.Now()
	f := NewLoginCache(LoginCacheOptions{
		Server: s.SQL, Accounts: New(Options{Server: s.SQL}), Socket: s.Socket, Log: logr.Discard(),
		Addresses: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:" + strconv.Itoa(s.Port))},
		Running:   func() (time.Time, bool) { return started, true }, Logins: func() []Login { return logins },
	})
	settle := func() {
		for range lateFill + 1 {
			g.Expect(f.pass(t.Context())).To(Succeed())
		}
	}
	refilled := func(after string) {
		t.Helper()
		const refused = "SELECT VARIABLE_VALUE FROM performance_schema.global_status WHERE VARIABLE_NAME = 'Aborted_connects'"
		before := s.Query(t, refused)
		settle()
		g.Expect(s.Query(t, refused)).To(Equal(before), "refused logins after %s", after)
		for _, l := range usable {
			g.Expect(plainLogin(t, s, l)).To(BeTrue(), "%s after %s", l.User, after)
		}
	}
	g.Expect(plainLogin(t, s, usable[0])).To(BeFalse())
	refilled("the start")
	run("FLUSH PRIVILEGES")
	refilled("FLUSH PRIVILEGES")
	run("ALTER USER app IDENTIFIED BY 'next' RETAIN CURRENT PASSWORD")
	usable = append(usable, Login{"app", "next"})
	refilled("a rotation")

	// A restarted server refuses clients until it has its role.
	pid := s.Supervisor.State().Pid
	s.Supervisor.Restart(time.Minute)
	g.Eventually(s.Supervisor.State, "3m").Should(And(HaveField("Server", protocol.ServerRunning), HaveField("Pid", Not(Equal(pid)))))
	started = time.Now()
	settle()
	run("SET GLOBAL offline_mode = OFF")
	refilled("a restart")

	f.o.Socket += ".missing" // any further login would fail its pass
	settle()
}

func TestRoutesMatchHostsAsTheServerDoes(t *testing.T) {
	for host, want := range map[string]bool{
		"": true, "%": true, "10.244.%": true, "10.244.1._": true, "10.244.0.0/16": true, "10.244.0.0/255.255.0.0": true,
		"localhost": false, "10.*": false, "10.245.0.0/16": false, "10.244.0.1/16": false, "10.244.0.0/255.255.255.0": false, "a/b": false,
	} {
		if got := (route{host: "10.244.1.7"}).matches(host); got != want {
			t.Errorf("%q: got %t", host, got)
		}
	}
}

func TestTheLastTwoAppliedPasswordsAreRemembered(t *testing.T) {
	g, d := NewWithT(t), &KnownLogins{}
	declare := func(a protocol.DeclaredAccount, outcome protocol.ItemOutcome) []Login {
		a.Name = "web"
		d.Remember(protocol.Declaration{Accounts: []protocol.DeclaredAccount{a}}, protocol.DeclarationResult{Accounts: []protocol.ItemResult{{Outcome: outcome}}})
		return d.Logins()
	}
	for _, password := range []protocol.Password{"1", "2", "3", "3"} {
		declare(protocol.DeclaredAccount{Password: password}, protocol.ItemApplied)
	}
	g.Expect(declare(protocol.DeclaredAccount{Password: "4"}, protocol.ItemConflict)).To(Equal([]Login{{"web", "3"}, {"web", "2"}}))
	g.Expect(declare(protocol.DeclaredAccount{Absent: true}, protocol.ItemApplied)).To(BeEmpty())
}
