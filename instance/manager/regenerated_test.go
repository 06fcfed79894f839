package manager

import (
	"path/filepath"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// The internal Secrets were deleted together with the record, so no request has a previous password.
func TestRegeneratedSecretsLockNoInstanceOut(t *testing.T) {
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	c := newCluster(t, false)
	one, two := c.semiSyncPair()
	passwords := map[string]string{api.BuiltinControl: "control-2", api.BuiltinReplication: "replication-2"}
	mount := func(m *member) *member {
		for name, password := range passwords {
			c.write(filepath.Join(m.Paths.Credentials, name), "password", password)
		}
		return m
	}
	send := func(phase protocol.RotationPhase, reconnect string, want func(protocol.PasswordReport) bool) {
		request := c.rotationRequest(phase)
		request.Reconnect = reconnect
		clear(request.Accounts)
		for name, password := range passwords {
			a := rotatedAccounts[name]
			a.Current, a.Phase = password, phase
			request.Accounts[name] = a
		}
		sendPasswords(request, want, one, two)
	}
	accepted := func(p protocol.PasswordReport) bool { return p.Accepted && !p.Pending }

	t.Log("while the instances run")
	send(protocol.PhaseAdd, "", accepted)
	send(protocol.PhaseUse, "c-2", func(p protocol.PasswordReport) bool { return p.InUse })
	send(protocol.PhaseDiscard, "", func(p protocol.PasswordReport) bool { return p.Accepted && !p.HasPrevious })
	two.await("a replica", time.Minute, acknowledging("c-1"))
	for _, m := range []*member{one, two} {
		c.must(m.server.Login(t.Context()))
		if r := m.reporter.Report(); r.Server.Restarts > 0 || !r.Role.Errant.IsEmpty() {
			t.Errorf("%s was disturbed: %+v", m.Instance, r)
		}
	}

	for _, account := range []string{api.BuiltinReplication, api.BuiltinControl} {
		t.Log("while they are stopped:", account)
		one.stop()
		two.stop()
		passwords[account] = account + "-3"
		one, two = mount(c.start(1)), mount(c.start(2))
		send(protocol.PhaseAdd, "", accepted)
		two.await("a replica", 3*time.Minute, acknowledging("c-1"))
		one.await("semi-synchronous", time.Minute, waitingForAcknowledgements)
	}
}
