package manager

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/dump"
	"cnmsql.co/operator/instance/internal/testing/mysqltest"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

func TestAReplicaClusterNeverStartsEmpty(t *testing.T) {
	seeding, enabled, disabled := &api.ReplicaStatus{State: api.ReplicaSeeding}, &api.ReplicaConfiguration{}, &api.ReplicaConfiguration{Enabled: new(false)}
	for _, tc := range []struct {
		name   string
		spec   *api.ReplicaConfiguration
		status *api.ReplicaStatus
		want   provision.Origin
	}{
		{"an ordinary Cluster", nil, nil, provision.InitDB},
		{"a Cluster that may be demoted later", disabled, nil, provision.InitDB},
		{"the status is not written yet", enabled, nil, ""},
		{"seeding", enabled, seeding, provision.Seed},
		{"promoted while seeding", disabled, seeding, provision.Seed},
	} {
		c := &api.Cluster{Spec: api.ClusterSpec{Replica: tc.spec}, Status: api.ClusterStatus{Replica: tc.status}}
		if got, known := firstOrigin(c); got != tc.want || known != (tc.want != "") {
			t.Errorf("%s: %q, %t", tc.name, got, known)
		}
	}
}

func TestTheWarningOfADumpNamesPasswordsFirstAndIsBounded(t *testing.T) {
	provider := dump.Skipped{Kind: dump.SkippedAccount, Name: "rdsadmin"}
	if got := describeSkipped([]dump.Skipped{provider}, "c-1"); got != "" {
		t.Errorf("a provider's account causes the warning %q", got)
	}
	skipped := append(slices.Repeat([]dump.Skipped{{Kind: dump.SkippedGrant, Name: "grant-1"}}, 100), dump.Skipped{Kind: dump.SkippedPassword, Name: "shop"})
	if got := describeSkipped(skipped, "c-1"); !strings.Contains(got, "shop") || strings.Count(got, "grant-1") != maxSkipped-1 {
		t.Error(got)
	}
}

func TestAManagerClonesAnotherClusterOnceItsAccessIsCorrected(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	const within = 5 * time.Minute
	a, b := newCluster(t, false), newCluster(t, false)
	a1 := a.bootstrap()
	privileges := "REPLICATION CLIENT"
	if !mysqltest.IsMySQL(t) {
		privileges += ", SLAVE MONITOR"
	}
	a1.asRoot("CREATE DATABASE shop", "GRANT "+privileges+" ON *.* TO "+api.AccountReplication)

	host := api.InstanceHost(a1.Namespace, a1.Instance)
	b.api.Change(func(o *api.Cluster) {
		o.Spec.Replication.ServerIDBase, o.Spec.Replica = 100, &api.ReplicaConfiguration{Source: "a", Seed: api.SeedClone}
		o.Spec.ExternalClusters = []api.ExternalCluster{{Name: "a", ConnectionParameters: &api.ConnectionParameters{Host: host, User: api.AccountReplication}}}
		o.Status.InstanceNames, o.Status.Replica = []string{"c-1"}, &api.ReplicaStatus{State: api.ReplicaSeeding}
	})
	b1 := b.start(1)
	b.transition(api.TransitionBootstrap, "", "c-1")
	blocked := func(reason protocol.SourceReason) {
		b1.await("reporting "+string(reason), within, func(r protocol.Report) bool {
			return r.Provision != nil && r.Provision.Source != nil && (*r.Provision.Source)[0].Reason == reason
		})
	}
	blocked(api.ReasonSourceNotChecked)
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(a1.Paths.Replication, name))
		b.must(err)
		return string(text)
	}
	access := protocol.SourceAccess{
		Version: "1", Name: "a", Host: host, Port: api.PortMySQL, User: api.AccountReplication, Password: "wrong",
		SSLMode: api.SSLVerifyIdentity, CA: read("ca.crt"), Cert: read("tls.crt"), Key: read("tls.key"),
	}
	b.must(b1.sourceAccess.SetSourceAccess(access))
	blocked(api.ReasonSourceAccessDenied)
	access.Version, access.Password = "2", "replication-secret"
	b.must(b1.sourceAccess.SetSourceAccess(access))
	b1.await("the read-only primary", within, func(r protocol.Report) bool { return r.Role.ReadOnlyPrimary })
	b.api.Change(func(o *api.Cluster) { o.Status.Replica.State = api.ReplicaFollowing })

	a1.asRoot("CREATE TABLE shop.t (id INT PRIMARY KEY)")
	state, err := a1.server.Read(t.Context())
	a.must(err)
	b1.await("following", within, func(r protocol.Report) bool {
		return r.MySQL != nil && r.MySQL.Executed.Contains(state.Executed) && !r.MySQL.Writable()
	})
}
