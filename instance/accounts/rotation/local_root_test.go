package rotation

import (
	"testing"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestEachMariaDBInstanceChangesRootWithoutATransaction(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "unlogged changes of root")
	g, server := NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	g.Expect(server.SQL.Execute(t.Context(), server.SQL.Dialect().Writes.AdmitClients)).To(Succeed())
	before, err := server.SQL.Read(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	rotator := New(Options{
		Keyring: NewKeyring("a", nil), Server: server.SQL, Log: logr.Discard(),
		Accounts: declared.New(declared.Options{Server: server.SQL, Primary: func() (int64, bool) { return 0, false }}),
		State:    func() protocol.Report { return protocol.Report{Instance: "a", MySQL: before} },
	})
	old := mysqltest.Accounts.Root
	apply := func(phase protocol.RotationPhase, superuser *bool) protocol.PasswordsReport {
		return rotator.pass(t.Context(), protocol.Passwords{Primary: "b", LocalRoot: true, Superuser: superuser, Accounts: map[string]protocol.BuiltinAccount{
			api.BuiltinRoot: {User: "root", Hosts: []string{"localhost", "%"}, Current: "new", Previous: old, Phase: phase},
		}})
	}

	g.Expect(apply(protocol.PhaseAdd, nil).Accounts[api.BuiltinRoot]).To(Equal(protocol.PasswordReport{Accepted: true, HasPrevious: true, InUse: true}))
	g.Expect(server.Local(t, "root", old).PingContext(t.Context())).To(Succeed())
	g.Expect(apply(protocol.PhaseDiscard, nil).Accounts[api.BuiltinRoot]).To(Equal(protocol.PasswordReport{Accepted: true, InUse: true}))
	g.Expect(server.Local(t, "root", old).PingContext(t.Context())).NotTo(Succeed())

	g.Expect(apply(protocol.PhaseStable, new(true)).Superuser).To(HaveValue(BeTrue()))
	g.Expect(server.Client(t, "root", "new").PingContext(t.Context())).To(Succeed())
	_, err = server.Client(t, "root", "new").ExecContext(t.Context(), "CREATE DATABASE errant")
	g.Expect(err).To(HaveOccurred(), "read_only binds root")
	g.Expect(apply(protocol.PhaseStable, new(false)).Superuser).To(HaveValue(BeFalse()))
	g.Expect(server.Client(t, "root", "new").PingContext(t.Context())).NotTo(Succeed())

	after, err := server.SQL.Read(t.Context())
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(after.Executed).To(Equal(before.Executed))
}
