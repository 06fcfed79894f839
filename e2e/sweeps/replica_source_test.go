package sweeps

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepWrongReplicaSource(t *testing.T) {
	extended(featureReplica).Parallel(t)
	replicaSourceSweep().run(t)
}

// replicaSourceSweep ends with a promotion, so its twin is a Cluster that never had a source. The application starts only
// then, which makes every case one at creation.
func replicaSourceSweep() sweep {
	type spec = api.ClusterSpec
	const field = "externalClusters.connectionParameters."
	to := func(s *spec) *api.ConnectionParameters { return s.ExternalClusters[0].ConnectionParameters }
	connection := []wrongData[spec]{
		{field + "host", api.ReasonSourceUnreachable, "connectionParameters.host", func(s *spec) { to(s).Host = "source.invalid" }},
		{field + "user", api.ReasonSourceAccessDenied, "connectionParameters.user", func(s *spec) { to(s).User = "absent" }},
		{"externalClusters.sslRootCert", api.ReasonSourceTLS, "sslRootCert", func(s *spec) { s.ExternalClusters[0].SSLRootCert.Name = "demo-trust" }},
		{field + "sslMode", "", "sslMode", func(s *spec) { to(s).SSLMode, s.ExternalClusters[0].SSLRootCert = api.SSLDisabled, nil }},
		{field + "port", api.ReasonSourceUnreachable, "port", func(s *spec) { to(s).Host, to(s).Port = "127.0.0.1", new(intstr.FromInt32(1)) }},
	}
	o, unchanged := &dataOrigin{}, func(*spec) {}
	seeding := o.inTurn("seeding", api.ConditionReplicaReady, append([]wrongData[spec]{
		{"externalClusters.password", api.ReasonSourceSecretInvalid, "password", func(s *spec) { s.ExternalClusters[0].Password = absentSecretKey() }},
		{"replica.seed", "", "replica.seed", func(s *spec) { s.Replica.Seed = api.SeedClone }},
	}, connection...))
	following := o.inTurn("following", api.ConditionReplicaReady, connection)
	following.atCreation, following.runbook = unchanged, "CnmsqlSourceNotFollowed"
	secrets := o.inTurn("no such Secret", api.ConditionSourceSecretsReady, []wrongData[spec]{
		{"externalClusters.sslCert externalClusters.sslKey", api.ReasonSourceSecretInvalid, "sslKey", func(s *spec) {
			s.ExternalClusters[0].SSLCert, s.ExternalClusters[0].SSLKey = absentSecretKey(), absentSecretKey()
		}},
		{"replica.source externalClusters.objectStore", api.ReasonSourceSecretInvalid, "objectStore.credentials", func(s *spec) {
			s.Replica.Source, s.ExternalClusters = "archive", append(s.ExternalClusters, api.ExternalCluster{Name: "archive", Store: o.bucket.Store()})
		}},
	})
	secrets.atCreation = unchanged
	return sweep{
		name: "replica", flavor: api.FlavorMariaDB, instances: 1, prepare: o.followed,
		final: func(s *spec) { s.Replica = nil },
		mistakes: []mistake{seeding, following, secrets, {
			name: "promote too early", fields: []specField{"Cluster.replica.enabled"}, atCreation: unchanged,
			commit: o.promoteTooEarly, correct: func(t *testing.T, r *sweepRun) {
				o.setSource(t, r, unchanged)
				r.conditionsRecover(t, r.demoObject(), api.ConditionReplicaReady)
				r.hasOriginRows(t, 7, 8)
			},
		}, {
			name: "the source is gone", runbook: "CnmsqlSourceNotFollowed", atCreation: unchanged,
			commit: func(t *testing.T, r *sweepRun) {
				must(t, discard(t.Context(), o.e, o.cluster))
				r.conditionNames(t, r.demoObject(), api.ConditionReplicaReady, api.ReasonSourceUnreachable)
			},
			correct: func(t *testing.T, r *sweepRun) {
				r.types(t, "kubectl cnmsql replica promote demo --force --yes")
				must(t, r.await(t, "the promotion", replicaWithin, func(c *api.Cluster) bool { return !c.Status.ReadOnly() }))
				r.amendDemo(t, func(s *spec) { s.Replica = nil })
			},
		}},
	}
}

// followed prepares a replica cluster of the origin.
func (o *dataOrigin) followed(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
	if o.sweepRun == nil {
		o.start(t, r)
	}
	ca := map[string]string{api.TrustServers: secretValue(t, o.e, o.key("demo-trust"), api.TrustServers)}
	must(t, r.e.Client.Create(t.Context(), &corev1.Secret{ObjectMeta: r.dataObjectMeta("origin"), StringData: ca}))
	s.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Database: "app", Secret: &corev1.LocalObjectReference{Name: r.createLoginSecret(t, "app").Name}}}
	s.Replica, s.Replication.ServerIDBase = &api.ReplicaConfiguration{Source: "origin"}, 100
	s.ExternalClusters = []api.ExternalCluster{{
		Name: "origin", ConnectionParameters: &api.ConnectionParameters{Host: "demo-rw." + o.Namespace + ".svc", User: "copier"},
		Password: r.createLoginSecret(t, "copier"), SSLRootCert: &api.SecretKeySelector{Name: "origin", Key: api.TrustServers},
	}}
	o.right = s.DeepCopy()
}

func (o *dataOrigin) promoteTooEarly(t *testing.T, r *sweepRun) {
	o.setSource(t, r, func(s *api.ClusterSpec) { s.Replica.Enabled = new(false) })
	r.conditionNames(t, r.demoObject(), api.ConditionReplicaReady, api.ReasonSourceWritable)
	o.query(t, "demo", "INSERT INTO app.origin VALUES (8)")
	NewWithT(t).Expect(endpoints(t, r.e, r.key("demo-rw"))).To(BeEmpty())
}
