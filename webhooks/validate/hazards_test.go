package validate_test

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func TestHazardIsRefusedOnlyWhenItIsIntroduced(t *testing.T) {
	const source = `externalClusters: [{name: old, connectionParameters: {host: h, user: u, sslMode: REQUIRED}, password: {name: p, key: p}, volumeStore: {claimName: b}}], `
	const tuned = `mysql: {parameters: {max_binlog_size: 100M}}, `
	for spec, refusal := range map[string]string{
		`imageName: "mysql:lts"`:                                        "imageName: mysql:9.7",
		`imageName: "localhost:5000/mysql"`:                             "imageName: localhost:5000/mysql:9.7",
		`imageName: "mysql:latest"`:                                     "spec.imageName",
		`imageName: "mysql:8-oracle"`:                                   "spec.imageName",
		`imageName: "percona/percona-server:8"`:                         "spec.imageName",
		`flavor: mariadb, imageName: "mariadb:11"`:                      "spec.imageName",
		`flavor: mariadb, imageName: "mariadb:lts-ubi9"`:                "imageName: mariadb:11.8",
		`imageName: "mysql:8.4-oracle"`:                                 "",
		`imageName: "example.com/db:latest"`:                            "",
		`imageName: "example.com/mysql:20260102"`:                       "",
		`imageName: "mysql:lts@sha256:` + strings.Repeat("a", 64) + `"`: "",

		`storage: {storageClass: a}, binlogStorage: {size: 9Gi}`:                    `storageClass: "a"`,
		`storage: {pvcTemplate: {storageClassName: a}}, binlogStorage: {size: 9Gi}`: "spec.binlogStorage.storageClass",
		`storage: {storageClass: a}, binlogStorage: {size: 9Gi, storageClass: b}`:   "",
		`binlogStorage: {size: 9Gi}`:                                                "",

		tuned + `backup: {volumeStore: {claimName: b}}`:                                        "continuousArchiving: {enabled: false}",
		tuned + `backup: {volumeStore: {claimName: b}, continuousArchiving: {enabled: false}}`: "",

		`mysql: {parameters: {thread_handling: pool-of-threads}}`:                            "looks hung",
		`flavor: mariadb, mysql: {additionalConfigFiles: {a.cnf: "thread-handling = POOL"}}`: "additionalConfigFiles[a.cnf]",
		`mysql: {parameters: {thread_handling: one-thread-per-connection}}`:                  "",
		`mysql: {plugins: [auth_socket, ha_rocksdb.so]}`:                                     "lack the rows",

		source + `bootstrap: {initdb: {import: {source: old}}}`:               "spec.bootstrap.initdb.import.source",
		source + `bootstrap: {initdb: {import: {source: old, backupID: b1}}}`: "",
	} {
		t.Run(spec, func(t *testing.T) {
			c := valid()
			c.Spec.ImageName = ""
			if err := yaml.UnmarshalStrict([]byte("{"+spec+"}"), &c.Spec); err != nil {
				t.Fatal(err)
			}
			if errs := validate.Cluster(c); len(errs) > 0 {
				t.Fatalf("the operator finds the spec invalid: %v", errs)
			}
			errs := validate.Create(c)
			if (len(errs) == 0) != (refusal == "") || len(errs) > 0 && !strings.Contains(errs[0].Error(), refusal) {
				t.Errorf("creating it: got %v, want the refusal %q", errs, refusal)
			}
			scaled := c.DeepCopy()
			scaled.Spec.Instances += 2
			if refused, known := validate.Change(c, scaled); len(refused)+len(known) > 0 {
				t.Errorf("scaling it: got %v and %v, want no error", refused, known)
			}
		})
	}
}

func TestChangeToAMovingTagIsRefusedWithTheSeriesOfTheData(t *testing.T) {
	before := valid()
	before.Spec.ImageName, before.Status = "mysql:8.4", api.ClusterStatus{ServerVersion: "8.4.2"}
	after := before.DeepCopy()
	after.Spec.ImageName = "mysql:lts"
	if refused, _ := validate.Change(before, after); len(refused) != 1 || !strings.Contains(refused[0].Error(), "imageName: mysql:8.4") {
		t.Errorf("got %v, want a refusal that names mysql:8.4", refused)
	}
}
