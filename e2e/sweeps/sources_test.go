package sweeps

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSweepWrongImportAndCatalogs(t *testing.T) {
	extended(featureBackup).Parallel(t)
	importSweep().run(t)
}

// dataOrigin is the Cluster that a sweep gets its data from, in a namespace of its own.
type dataOrigin struct {
	*sweepRun
	// right is the correct spec of the Cluster that reads it.
	right *api.ClusterSpec
}

// createLoginSecret creates a Secret with the name of its user.
func (r *sweepRun) createLoginSecret(t *testing.T, user string) *api.SecretKeySelector {
	t.Helper()
	data := map[string]string{api.SecretKeyUsername: user, api.SecretKeyPassword: "secret-of-" + user}
	must(t, r.e.Client.Create(t.Context(), &corev1.Secret{ObjectMeta: r.dataObjectMeta(user), StringData: data}))
	return &api.SecretKeySelector{Name: user, Key: api.SecretKeyPassword}
}

func (o *dataOrigin) start(t *testing.T, reader *sweepRun) {
	t.Helper()
	s := sweep{flavor: reader.flavor.Name, instances: 1, prepare: func(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
		s.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{
			Database: "app", Secret: &corev1.LocalObjectReference{Name: r.createLoginSecret(t, "app").Name},
			PostInitSQL: []string{"CREATE TABLE app.origin (id INT PRIMARY KEY)", "INSERT INTO app.origin VALUES (7)"},
		}}
		s.Backup = framework.WithoutArchiving(r.bucket.Store())
		options := api.AccountOptions{PasswordSecret: r.createLoginSecret(t, "copier"), Superuser: true, RequireTLS: api.RequireSSL}
		s.Managed = &api.ManagedConfiguration{Roles: &[]api.ManagedRole{{Name: "copier", AccountOptions: options}}}
	}}
	s.noProfile = "the origin is deleted after its backup, and its store must hold no other"
	o.sweepRun = s.create(t, reader.e, reader.Namespace+"-origin")
	o.settles(t)
}

// backedUp prepares a Cluster that loads a backup of the origin.
func (o *dataOrigin) backedUp(method api.BackupMethod, bootstrap api.BootstrapConfiguration) func(*testing.T, *sweepRun, *api.ClusterSpec) {
	return func(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
		if o.sweepRun == nil {
			o.start(t, r)
			o.types(t, "kubectl cnmsql backup demo --wait --method "+string(method))
			must(t, discard(t.Context(), o.e, o.cluster))
		}
		must(t, o.bucket.Grant(t.Context(), r.Namespace))
		r.createLoginSecret(t, "app")
		r.createLoginSecret(t, "nobody")
		s.Bootstrap, s.ExternalClusters = bootstrap.DeepCopy(), []api.ExternalCluster{{Name: "demo", Store: o.bucket.Store()}}
		o.right = s.DeepCopy()
	}
}

// setSource replaces the previous mistake about the source with another.
func (o *dataOrigin) setSource(t *testing.T, r *sweepRun, wrong func(*api.ClusterSpec)) {
	t.Helper()
	r.amendDemo(t, func(s *api.ClusterSpec) {
		right := o.right.DeepCopy()
		s.Bootstrap, s.ExternalClusters, s.Replica = right.Bootstrap, right.ExternalClusters, right.Replica
		if b := right.Bootstrap; b != nil && b.RecoverIfExists != nil {
			s.Backup = right.Backup
		}
		wrong(s)
	})
}

// inTurn is a case that sets one wrong value after another, the first in the manifest, and then the right ones.
func (o *dataOrigin) inTurn(name, condition string, values []wrongData[api.ClusterSpec]) mistake {
	return mistake{
		name: name, fields: fieldsOfWrongData("Cluster", values), atCreation: values[0].set,
		commit: func(t *testing.T, r *sweepRun) {
			for _, v := range values {
				o.setSource(t, r, v.set)
				r.conditionNames(t, r.demoObject(), condition, v.reason, v.mention)
			}
		},
		correct: func(t *testing.T, r *sweepRun) {
			o.setSource(t, r, func(*api.ClusterSpec) {})
			r.conditionsRecover(t, r.demoObject(), condition)
			r.settles(t)
			r.hasOriginRows(t, 7)
		},
	}
}

// hasOriginRows reads as the application, so it also checks that account's password.
func (r *sweepRun) hasOriginRows(t *testing.T, ids ...int64) {
	t.Helper()
	db, err := r.e.Database(t.Context(), r.cluster)
	must(t, err)
	server, err := db.Open("demo-1")
	must(t, err)
	defer server.Close()
	NewWithT(t).Eventually(func() ([]int64, error) { return framework.Keys(t.Context(), server, "origin") }, judgeWithin, "500ms").Should(ConsistOf(ids))
}

func importSweep() sweep {
	type spec = api.ClusterSpec
	const field = "bootstrap.initdb.import."
	o := &dataOrigin{}
	imported := o.inTurn("import", api.ConditionImported, []wrongData[spec]{
		{field + "source", "BackupNotFound", "Cluster absent", func(s *spec) { s.Import().Source, s.ExternalClusters[0].Name = "absent", "absent" }},
		{field + "backup", "BackupNotFound", "import.backup", func(s *spec) {
			s.Import().BackupReference = api.BackupReference{Backup: &corev1.LocalObjectReference{Name: "absent"}}
		}},
		{field + "backupID", "BackupNotFound", "backup absent", func(s *spec) { s.Import().BackupID = "absent" }},
		{field + "databases", "ImportFailed", "databases", func(s *spec) { s.Import().Databases = []api.DatabaseName{"absent"} }},
		{field + "archiveID", "BackupNotFound", "archiveID", func(s *spec) { s.Import().ArchiveID = "absent" }},
	})
	return sweep{
		name: "import", flavor: api.FlavorMariaDB, instances: 1,
		prepare: o.backedUp(api.BackupMethodLogical, api.BootstrapConfiguration{
			InitDB: &api.InitDBConfiguration{Database: "app", Import: &api.Import{BackupReference: api.BackupReference{Source: "demo"}}},
		}),
		mistakes: sparingTheInstance(imported, wrongCatalog(api.KindImageCatalog), wrongCatalog(api.KindClusterImageCatalog)),
	}
}
