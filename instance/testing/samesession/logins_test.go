package samesession

import (
	"os"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/proxy"
)

func expectRefusal(t *testing.T, address string, who identity, want uint16) {
	t.Helper()
	_, err := connect(address, who)
	expectError(t, err, want)
}

func logsInWithAnEmptyCache(t *testing.T, a, b *server) {
	mysqltest.OnlyMySQL(t, "login cache")
	for _, wanted := range []uint64{0, capTLS} {
		a.exec(t, "FLUSH PRIVILEGES")
		b.exec(t, "FLUSH PRIVILEGES")
		s := startSidecar(t, a, proxy.Options{})
		expectRefusal(t, s.address, identity{user: "app", password: "wrong", wanted: wanted}, accessDenied)
		c := open(t, s.address, identity{user: "app", password: password, wanted: wanted})
		if c.sentPassword {
			t.Error("the client had to send its password, which some drivers refuse")
		}
		s.move(t, a, b)
		c.must(t, "DO 1")
	}
}

func presentsACertificate(t *testing.T, a, b *server) {
	who := identity{user: "certified", password: password}
	a.createUser(t, who.user, "REQUIRE X509")
	b.createUser(t, who.user, "REQUIRE X509")
	o := proxy.Options{Secrets: []proxy.LoginSecret{secret(t, who.user)}}
	expectRefusal(t, startSidecar(t, a, o).address, who, accessDenied)

	o.ClientCertDir = t.TempDir()
	files := a.PKI.Issue(t, who.user)
	check(t, os.Symlink(files.Cert, filepath.Join(o.ClientCertDir, "tls.crt")))
	check(t, os.Symlink(files.Key, filepath.Join(o.ClientCertDir, "tls.key")))
	s := startSidecar(t, a, o)
	c := open(t, s.address, who)
	s.move(t, a, b)
	c.expect(t, "SELECT CURRENT_USER()", "certified@%")
}

func closesAnAccountWithoutASecret(t *testing.T, a, b *server) {
	a.createUser(t, "guest", "")
	s := startSidecar(t, a, proxy.Options{})
	c := open(t, s.address, identity{user: "guest", password: password})
	c.must(t, "DO 1")
	s.move(t, a, b)
	c.expectClosed(t)
	s.awaitClosed(t, "no_secret")
}

func refusesAWrongPassword(t *testing.T, a, _ *server) {
	s := startSidecar(t, a, proxy.Options{})
	for _, wrong := range []identity{{user: "other"}, {user: "other", password: "wrong"}} {
		expectRefusal(t, s.address, wrong, accessDenied)
	}
	c := open(t, s.address, app)
	s.move(t, a, a)
	expectError(t, c.start(changeUser(identity{user: "other", password: "wrong"})[0])()[0].err, accessDenied)
	c.expectClosed(t)
}

func followsARotation(t *testing.T, a, _ *server) {
	who, mounted := identity{user: "rotated", password: password}, secret(t, "rotated")
	a.createUser(t, who.user, "")
	s := startSidecar(t, a, proxy.Options{Secrets: []proxy.LoginSecret{mounted}})
	c := open(t, s.address, who)

	writePassword(t, mounted, "second")
	s.move(t, a, a)
	c.must(t, "DO 'only the Secret has the new password'")

	a.exec(t, "ALTER USER rotated IDENTIFIED BY 'second'")
	expectRefusal(t, s.address, who, accessDenied)
	s.move(t, a, a)
	c.must(t, "DO 'both have it'")

	a.exec(t, "ALTER USER rotated IDENTIFIED BY 'third'")
	s.move(t, a, a)
	expectError(t, c.query("DO 'only the server has it'").err, accessDenied)
	s.awaitClosed(t, "password")
}
