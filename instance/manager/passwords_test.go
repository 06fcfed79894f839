package manager

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/google/uuid"
	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/protocol"
)

// The new passwords are awkward on purpose.
var rotatedAccounts = map[string]protocol.BuiltinAccount{
	api.BuiltinRoot:        {User: "root", Hosts: []string{"localhost"}, Current: `r#'"\; %p@/:?é`},
	api.BuiltinApp:         {User: "app", Current: `a#'"\; %p@/:?é and more than 32 characters`},
	api.BuiltinControl:     {User: api.AccountControl, Hosts: []string{"localhost"}, Current: `c#'"\; %p@/:?é`},
	api.BuiltinReplication: {User: api.AccountReplication, Hosts: []string{"%"}, Current: `p#'"\; %p@/:?é`},
}

// rotationRequest is the change of all accounts to rotatedAccounts, in one phase.
func (c *cluster) rotationRequest(phase protocol.RotationPhase) protocol.Passwords {
	s := c.api.Status()
	request := protocol.Passwords{
		Version: uuid.NewString(), Primary: s.CurrentPrimary, Generation: s.CurrentPrimaryGeneration, Accounts: map[string]protocol.BuiltinAccount{},
	}
	for name, a := range rotatedAccounts {
		if a.Phase = phase; phase != protocol.PhaseStable {
			a.Previous = name + "-secret"
		}
		request.Accounts[name] = a
	}
	return request
}

// sendPasswords waits until every member reports every account that is being changed as wanted.
func sendPasswords(request protocol.Passwords, want func(protocol.PasswordReport) bool, members ...*member) {
	for _, m := range members {
		m.accounts.Credentials.Keyring.SetPasswords(request)
	}
	for _, m := range members {
		m.await("done with the passwords", 2*time.Minute, func(r protocol.Report) bool {
			done := r.Passwords != nil && r.Passwords.Version == request.Version
			for name, a := range request.Accounts {
				done = done && (a.Phase == protocol.PhaseStable || want(r.Passwords.Accounts[name]))
			}
			return done && (request.Superuser == nil || r.Passwords.Superuser != nil && *r.Passwords.Superuser == *request.Superuser)
		})
	}
}

func hasBothPasswords(p protocol.PasswordReport) bool {
	return p.Accepted && p.HasPrevious && !p.Pending
}

// checkedAs reports whether root and the owner were checked with this result.
func checkedAs(fault protocol.LoginFault) func(protocol.Report) bool {
	return func(r protocol.Report) bool {
		checks := r.Passwords.Checks
		return len(checks) == 2 && checks[api.BuiltinRoot].Fault == fault && checks[api.BuiltinApp].Fault == fault
	}
}

// expectLogins tries the accounts that can use the socket. A replica that refuses clients denies no password.
func expectLogins(t *testing.T, previous, current bool, members ...*member) {
	t.Helper()
	for _, m := range members {
		for _, name := range []string{api.BuiltinRoot, api.BuiltinApp, api.BuiltinControl} {
			for password, want := range map[string]bool{name + "-secret": previous, rotatedAccounts[name].Current: current} {
				s := m.server.As(rotatedAccounts[name].User, password)
				err := s.Login(t.Context())
				if e, ok := errors.AsType[*driver.MySQLError](err); (ok && e.Number == errno.AccessDenied) == want || !ok && err != nil {
					t.Errorf("%s on %s with %q: %v", name, m.Instance, password, err)
				}
				s.Close()
			}
		}
	}
}

func (c *cluster) semiSyncPair() (one, two *member) {
	one = c.bootstrap()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2"}
		enableSemiSync(&o.Spec)
	})
	two = c.start(2)
	two.await("a replica", 3*time.Minute, acknowledging("c-1"))
	one.await("semi-synchronous", time.Minute, waitingForAcknowledgements)
	return one, two
}

func TestPasswordsRotateAcrossARestartAndASwitchover(t *testing.T) {
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	one, two := c.semiSyncPair()
	executed := func(m *member) string { return fmt.Sprint(m.reporter.Fresh(t.Context()).MySQL.Executed) }

	t.Log("a baseline changes nothing, even if it is stale")
	before := executed(one)
	sendPasswords(c.rotationRequest(protocol.PhaseStable), nil, one, two)
	expectLogins(t, true, false, one, two)
	one.await("checked", time.Minute, checkedAs(protocol.LoginOtherPassword))

	t.Log("nor does a request of another generation change root")
	request := c.rotationRequest(protocol.PhaseAdd)
	request.Generation--
	request.Accounts = map[string]protocol.BuiltinAccount{api.BuiltinRoot: request.Accounts[api.BuiltinRoot]}
	one.accounts.Credentials.Keyring.SetPasswords(request)
	r := one.await("done", time.Minute, func(r protocol.Report) bool {
		return r.Passwords.Version == request.Version && len(r.Passwords.Accounts) > 0
	})
	g.Expect(r.Passwords.Accounts[api.BuiltinRoot]).To(gomega.BeZero())
	g.Expect(executed(one)).To(gomega.Equal(before))

	t.Log("add")
	sendPasswords(c.rotationRequest(protocol.PhaseAdd), hasBothPasswords, one, two)
	expectLogins(t, true, true, one, two)
	g.Eventually(func() ([]byte, error) { return os.ReadFile(filepath.Join(one.Paths.Run, "passwords", "root")) }, time.Minute).
		Should(gomega.BeEquivalentTo(rotatedAccounts[api.BuiltinRoot].Current))
	c.api.Change(func(o *api.Cluster) { o.Status.Passwords = []api.BuiltinPassword{{Account: api.BuiltinRoot}} })
	before = executed(one)

	t.Log("use, with a new Pod for the replica")
	two.stop()
	two = c.start(2)
	two.await("a replica", 2*time.Minute, acknowledging("c-1"))
	request = c.rotationRequest(protocol.PhaseUse)
	request.Reconnect = "c-2"
	sendPasswords(request, func(p protocol.PasswordReport) bool { return hasBothPasswords(p) && p.InUse }, one, two)
	two.await("reconnected", time.Minute, acknowledging("c-1"))
	g.Expect(executed(one)).To(gomega.Equal(before), "no statement is repeated")

	t.Log("discard, on a new primary")
	c.transition(api.TransitionSwitchover, "c-1", "c-2")
	two.await("the primary", time.Minute, waitingForAcknowledgements)
	one.await("a replica", time.Minute, acknowledging("c-2"))
	c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
	sendPasswords(c.rotationRequest(protocol.PhaseDiscard), func(p protocol.PasswordReport) bool { return p.Accepted && !p.HasPrevious }, one, two)
	expectLogins(t, false, true, one, two)

	for _, enabled := range []bool{true, false, true} {
		t.Log("superuser access:", enabled)
		request = c.rotationRequest(protocol.PhaseStable)
		request.Superuser = &enabled
		sendPasswords(request, nil, one, two)
	}

	t.Log("a restarted primary admits its manager and its replica, while the mounted Secrets are still the old ones")
	sendPasswords(c.rotationRequest(protocol.PhaseStable), nil, one, two)
	two.supervisor.Kill()
	one.await("disconnected", time.Minute, func(r protocol.Report) bool { return !following("c-2")(r) })
	two.await("writable again", 2*time.Minute, waitingForAcknowledgements)
	one.await("a replica", time.Minute, acknowledging("c-2"))
	g.Eventually(func() string { return executed(one) }, time.Minute).Should(gomega.Equal(executed(two)))
	expectLogins(t, false, true, one, two)
	two.await("checked", time.Minute, checkedAs(""))
	for _, m := range []*member{one, two} {
		g.Expect(m.reporter.Report().Accounts).To(gomega.Equal(&protocol.Accounts{}), "a rotation is no damage on %s", m.Instance)
	}
}

// The Secrets change and the primary's Pod restarts while the operator is down.
func TestARotationReachesTheReplicasAfterARepairOfThePrimary(t *testing.T) {
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	c := newCluster(t, false)
	one, two := c.semiSyncPair()
	one.stop()
	one = c.start(1)
	for name, a := range rotatedAccounts {
		c.write(filepath.Join(one.Paths.Credentials, name), "password", a.Current)
	}
	one.await("repaired", 3*time.Minute, func(r protocol.Report) bool { return writable(r) && len(r.Accounts.Repaired) > 0 })
	two.await("denied", time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Replication.Refused() })

	sendPasswords(c.rotationRequest(protocol.PhaseAdd), hasBothPasswords, one, two)
	r := two.await("a replica", time.Minute, acknowledging("c-1"))
	expectLogins(t, true, true, one, two)
	if r.Server.Restarts > 0 || !r.Role.Errant.IsEmpty() {
		t.Errorf("the replica was disturbed: %+v", r)
	}
}
