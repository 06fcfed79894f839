package passwords

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestChangesWaitUntilAReplicaClusterIsPromoted(t *testing.T) {
	for _, account := range []string{root, app, replication, control} {
		f := converged()
		f.cluster.Status.Replica = &api.ReplicaStatus{State: api.ReplicaFollowing}
		f.secret(account).Password, f.cluster.Spec.EnableSuperuserAccess = "new", true
		if next := decide(*f); next.open() {
			t.Errorf("%s: a change began: %+v", account, next)
		}
		if _, condition := describe(*f); condition.Reason != api.ReasonClusterReadOnly {
			t.Errorf("%s: the condition is %+v", account, condition)
		}
		f.cluster.Status.Replica.State = api.ReplicaPromoted
		if next := decide(*f); next.Accounts[account].Current != "new" || !next.Superuser {
			t.Errorf("%s: no change began after the promotion: %+v", account, next)
		}
	}
}

func TestRootBecomesLocalBetweenChangesOnceAllManagersSupportIt(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*facts)
		want   bool
	}{
		{"MariaDB", func(*facts) {}, true},
		{"MySQL", func(f *facts) { f.cluster.Spec.Flavor = api.FlavorMySQL }, false},
		{"a change in progress", func(f *facts) { f.at(root, discard) }, false},
		{"it stays set", func(f *facts) { f.record.LocalRoot = true; delete(f.reports, "c1-2") }, true},
	} {
		f := converged()
		f.cluster.Spec.Flavor = api.FlavorMariaDB
		tc.change(f)
		if got := decide(*f).request(f.cluster, "1").LocalRoot; got != tc.want {
			t.Errorf("%s: LocalRoot is %t", tc.name, got)
		}
	}
}
