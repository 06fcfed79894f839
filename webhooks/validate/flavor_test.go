package validate_test

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// mariadb is a valid MariaDB Cluster, with the fields of this spec replaced.
func mariadb(t *testing.T, spec string) *api.Cluster {
	t.Helper()
	c := valid()
	c.Spec.Flavor, c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = api.FlavorMariaDB, 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	if err := yaml.UnmarshalStrict([]byte("{"+spec+"}"), &c.Spec); err != nil {
		t.Fatal(err)
	}
	return c
}

func recoverTo(gtid string) string {
	return `bootstrap: {recovery: {backup: {name: b}, recoveryTarget: {targetGTID: "` + gtid + `"}}}`
}

func TestMariaDBClustersPassWithoutWarnings(t *testing.T) {
	g := NewWithT(t)
	for _, spec := range []string{
		``, `imageName: "mariadb:10.11"`, `imageName: "mariadb:lts"`, `imageName: "example.com/db:1"`, `resources: {limits: {memory: 512Mi}}`,
		`mysql: {parameters: {innodb_log_file_size: 256M, aria_block_size: "8192"}, plugins: [server_audit], semiSync: {dataDurability: required}}`,
		`bootstrap: {initdb: {collation: utf8mb4_0900_ai_ci}}`, recoverTo("0-1-5"),
	} {
		g.Expect(validate.Cluster(mariadb(t, spec))).To(BeEmpty(), spec)
		g.Expect(validate.Advice(mariadb(t, spec))).To(BeEmpty(), spec)
	}
}

func TestWhatMariaDBCannotRunIsRefusedWithFieldAndRemedy(t *testing.T) {
	for _, c := range []struct{ spec, field, says string }{
		{`imageName: "mysql:latest"`, "spec.imageName", "use a MariaDB image"},
		{`flavor: mysql, imageName: mariadb`, "spec.imageName", "create the Cluster with flavor mariadb"},
		{`imageName: "mariadb:10.6"`, "spec.imageName", "use 10.11.9"},
		{`replication: {mode: groupReplication}`, "spec.replication.mode", "async"},
		{`mysql: {parameters: {wsrep_on: "ON"}}`, "spec.mysql.parameters[wsrep_on]", "remove it"},
		{`imageName: db, mysql: {parameters: {innodb_redo_log_capacity: 1G}}`, "spec.mysql.parameters[innodb_redo_log_capacity]", "use innodb_log_file_size"},
		{`flavor: mysql, mysql: {parameters: {gtid_strict_mode: "ON"}}`, "spec.mysql.parameters[gtid_strict_mode]", "MariaDB option"},
		{`mysql: {additionalConfigFiles: {a.cnf: "[galera]\nwsrep_on=ON"}}`, "spec.mysql.additionalConfigFiles[a.cnf]", "[mysqld]"},
		{`mysql: {components: [component_validate_password]}`, "spec.mysql.components[0]", "spec.mysql.plugins"},
		{`mysql: {plugins: [mysql_clone]}`, "spec.mysql.plugins[0]", "remove it"},
		{recoverTo("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5"), "spec.bootstrap.recovery.recoveryTarget", "such as 0-1-100"},
		{"flavor: mysql, " + recoverTo("0-1-5"), "spec.bootstrap.recovery.recoveryTarget", "use a MySQL GTID"},
		{`bootstrap: {initdb: {characterSet: gb18030}}`, "spec.bootstrap.initdb.characterSet", "use utf8mb4"},
		{`imageName: "mariadb:10.11", bootstrap: {initdb: {collation: utf8mb4_0900_ai_ci}}`, "spec.bootstrap.initdb.collation", "uca1400"},
	} {
		NewWithT(t).Expect(validate.Cluster(mariadb(t, c.spec))).
			To(ConsistOf(And(HaveField("Field", c.field), HaveField("Detail", ContainSubstring(c.says)))), c.spec)
	}
}

func TestMariaDBIsUpgradedButNotDowngraded(t *testing.T) {
	g := NewWithT(t)
	before := mariadb(t, `imageName: "mariadb:11.4"`)
	before.Status.ServerVersion = "11.4.7-MariaDB-ubu2404-log"
	g.Expect(validate.Update(before, mariadb(t, `imageName: "mariadb:11.8"`))).To(BeEmpty())
	g.Expect(validate.Update(before, mariadb(t, `imageName: "mariadb:10.11"`))).To(ConsistOf(HaveField("Detail", ContainSubstring("use 11.4 or newer"))))
}

func TestFieldsWithoutEffectOnMariaDBGetAWarning(t *testing.T) {
	for spec, says := range map[string]string{
		`imageName: "mariadb:12.1"`:                             "spec.imageName: MariaDB 12.1 is newer",
		`minSyncReplicas: 2`:                                    "spec.minSyncReplicas: values above 1",
		`maxSyncReplicas: 2`:                                    "spec.maxSyncReplicas: values above 1",
		`env: [{name: MARIADB_ROOT_PASSWORD, value: x}]`:        "spec.env: the image's entrypoint",
		`mysql: {parameters: {slave_paralel_mode: optimistic}}`: "spec.mysql: MariaDB 11.8 has no slave_paralel_mode (did you mean slave_parallel_mode?)",
	} {
		NewWithT(t).Expect(validate.Advice(mariadb(t, spec))).To(ConsistOf(HavePrefix(says)), spec)
	}
}
