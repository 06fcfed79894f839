package passwords

import (
	"testing"

	. "github.com/onsi/gomega"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/internal/protocol"
)

func TestDeletedInternalSecretsAreRecreated(t *testing.T) {
	for name, tc := range map[string]struct {
		also     []string
		password string
		phase    protocol.RotationPhase
	}{
		"from the record":                    {nil, "hunter-1", stable},
		"without it, by a password rotation": {[]string{aCluster().AppliedPasswordsSecretName()}, "hunter-2", add},
	} {
		t.Run(name, func(t *testing.T) {
			g, b := NewWithT(t), newBench(t, aCluster())
			c := b.settle()
			for _, name := range append(tc.also, "c1-control", "c1-replication") {
				g.Expect(b.Delete(t.Context(), aSecret(name, "", ""))).To(Succeed())
			}
			g.Expect(b.reconcile()).To(Succeed())
			r := credentials.Reconciler{Client: b.Server, Live: b.Live, Events: b.events, Record: RecordReader{b.Live}, Password: func() string { return "hunter-2" }}
			g.Expect(r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(c)})).To(BeZero())
			g.Expect(b.reconcile()).To(Succeed())
			for _, account := range []string{control, replication} {
				s := aSecret("c1-"+account, "", "")
				g.Expect(b.Live.Get(t.Context(), client.ObjectKeyFromObject(s), s)).To(Succeed())
				g.Expect(s.Data[api.SecretKeyPassword]).To(BeEquivalentTo(tc.password))
				g.Expect(b.managers.requests["c1-1"].Accounts[account]).To(And(HaveField("Current", tc.password), HaveField("Phase", tc.phase)))
			}
			g.Expect(b.settle().Status.Passwords).To(HaveEach(HaveField("State", api.RotationApplied)))
		})
	}
}

func TestAChangeIsRepeatedIfItsRecordIsDeleted(t *testing.T) {
	for before, want := range map[api.BuiltinPassword]protocol.RotationPhase{
		{State: api.RotationApplied, SecretResourceVersion: "2"}:  stable,
		{State: api.RotationWaiting}:                              stable,
		{State: api.RotationApplied, SecretResourceVersion: "1"}:  add,
		{State: api.RotationChanging}:                             add,
		{State: api.RotationRetiring, SecretResourceVersion: "2"}: add,
	} {
		f := facts{cluster: aCluster()}
		before.Account = api.BuiltinApp
		f.cluster.Status.Passwords = []api.BuiltinPassword{before}
		if e, _ := f.nextEntry(credentials.Login{Account: api.BuiltinApp, Usable: true, ResourceVersion: "2"}); e.Phase != want {
			t.Errorf("%+v: the phase is %q", before, e.Phase)
		}
	}
}
