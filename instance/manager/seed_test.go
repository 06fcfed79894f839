package manager

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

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
	b.must(b1.replicaCluster.SourceAccess.SetSourceAccess(access))
	blocked(api.ReasonSourceAccessDenied)
	access.Version, access.Password = "2", "replication-secret"
	b.must(b1.replicaCluster.SourceAccess.SetSourceAccess(access))
	b1.await("the read-only primary", within, func(r protocol.Report) bool { return r.Role.ReadOnlyPrimary })
	b.api.Change(func(o *api.Cluster) { o.Status.Replica.State = api.ReplicaFollowing })

	a1.asRoot("CREATE TABLE shop.t (id INT PRIMARY KEY)")
	state, err := a1.server.Read(t.Context())
	a.must(err)
	b1.await("following", within, func(r protocol.Report) bool {
		return r.MySQL != nil && r.MySQL.Executed.Contains(state.Executed) && !r.MySQL.Writable()
	})
}
