package validate_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// The parts of the manifests below.
var parts = strings.NewReplacer(
	"$S3", "objectStore: {bucket: backups, $ROLE}",
	"$PVC", "volumeStore: {claimName: backups}",
	"$ARCHIVE", "backup: {volumeStore: {claimName: backups}, continuousArchiving: {enabled: true}}",
	"$SOURCE", "externalClusters: [{name: old, volumeStore: {claimName: backups}}]",
	"$ROLE", "credentials: {inheritFromIAMRole: true}",
	"$KEY", "{name: s3, key: k}",
	"$UUID", "aaaaaaaa-0000-4000-8000-000000000001",
)

func withSpec[T any](t *testing.T, object *T, spec string) *T {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte("spec: {"+parts.Replace(parts.Replace(spec))+"}"), object); err != nil {
		t.Fatalf("%s: %v", spec, err)
	}
	return object
}

// refusedWith requires exactly one error, which contains want; none if want is empty.
func refusedWith(t *testing.T, spec string, errs field.ErrorList, want string) {
	t.Helper()
	if want == "" && len(errs) > 0 || want != "" && (len(errs) != 1 || !strings.Contains(errs[0].Error(), want)) {
		t.Errorf("%s:\n got %v\nwant %q", spec, errs.ToAggregate(), want)
	}
}

func TestAStoreIsCheckedWhereverItIsUsed(t *testing.T) {
	for store, want := range map[string]string{
		`$ROLE, endpoint: "https://[::1]:9000/", path: /a/b..c/`:  "",
		`credentials: {accessKeyId: $KEY, secretAccessKey: $KEY}`: "",
		`credentials: {}`:                                            "credentials: Required value: set accessKeyId and secretAccessKey, or",
		`credentials: {accessKeyId: $KEY}`:                           "credentials.secretAccessKey: Required",
		`credentials: {sessionToken: $KEY}`:                          "credentials.accessKeyId: Required",
		`credentials: {accessKeyId: $KEY, inheritFromIAMRole: true}`: "inheritFromIAMRole: Forbidden",
		`$ROLE, encryptionKey: {name: c1-store, key: k}`:             "the operator writes",
		`$ROLE, tls: {caBundleSecret: {name: ca, key: a/b}}`:         "tls.caBundleSecret.key",
		`$ROLE, endpoint: "minio:9000"`:                              "write it like https://",
		`$ROLE, endpoint: "https://minio:99999"`:                     "write it like https://",
		`$ROLE, endpoint: "https://minio/backups"`:                   "must not have a path",
		`$ROLE, endpoint: "https://id:hunter2@minio"`:                "endpoint: Forbidden: must not contain a user name",
		`$ROLE, path: a/../b`:                                        `path: Invalid value: "a/../b"`,
		`$ROLE, path: "s3://backups/a"`:                              "plain prefix",
		`$ROLE, path: "a\nb"`:                                        "control character",
		`$ROLE, region: "eu central"`:                                "is not a region",
	} {
		store = "objectStore: {bucket: backups, " + store + "}"
		for _, spec := range []string{"backup: {" + store + "}", "externalClusters: [{name: old, " + store + "}]"} {
			refusedWith(t, spec, validate.Cluster(withSpec(t, valid(), spec)), want)
		}
		refusedWith(t, store, validate.Backup(withSpec(t, &api.Backup{}, "cluster: {name: c1}, "+store)), want)
	}
}

func TestABackupConfigurationIsRefusedWithFieldAndRemedy(t *testing.T) {
	for _, tc := range [][2]string{
		{`$ARCHIVE, mysql: {parameters: {sync_binlog: "1"}}`, ""},
		{`backup: {target: primary}`, ""},
		{`backup: {$PVC}, mysql: {binlogFormat: MIXED, parameters: {sync_binlog: "0"}}`, ""},
		{`backup: {$S3, $PVC}`, "spec.backup.volumeStore: Forbidden"},
		{`backup: {continuousArchiving: {enabled: true}}`, "spec.backup.objectStore: Required"},
		{`backup: {longTermRetention: {yearly: 1}}`, "spec.backup.objectStore: Required"},
		{`backup: {retentionPolicy: 30d}`, "spec.backup.objectStore: Required"},
		{`backup: {objectStore: {bucket: "s3://backups", $ROLE}}`, "without s3://"},
		{`backup: {volumeStore: {claimName: c1-2-binlog}}`, "volume of an instance"},
		{`backup: {volumeStore: {claimName: b, path: ..}}`, "spec.backup.volumeStore.path"},
		{`backup: {$S3, retentionPolicy: 30x}`, "such as 30d"},
		{`backup: {$S3, verification: {schedule: "0 3 * * *"}}`, `write "0 0 3 * * *"`},
		{`backup: {$S3, verification: {sql: [" ;"]}}`, "verification.sql[0]"},
		{`backup: {$S3, jobTemplate: {deadline: 0s}}`, "at least 1s"},
		{`backup: {$S3, jobTemplate: {scratch: {size: 10}}}`, "such as 10Gi"},
		{`backup: {$S3, jobTemplate: {labels: {mysql.cnmsql.co/cluster: c1}}}`, "marks a Pod as an instance"},
		{`backup: {$S3, jobTemplate: {resources: {requests: {cpu: 2}, limits: {cpu: 1}}}}`, "jobTemplate.resources.requests[cpu]"},
		{`backup: {$S3, jobTemplate: {tolerations: [{operator: Equal}]}}`, "jobTemplate.tolerations[0].operator"},
		{`$ARCHIVE, mysql: {binlogFormat: MIXED}`, "needs ROW"},
		{`$ARCHIVE, mysql: {parameters: {sync-binlog: "0"}}`, "spec.mysql.parameters[sync-binlog]"},
		{`$ARCHIVE, mysql: {additionalConfigFiles: {a.cnf: "[mysqld]\ninnodb_flush_log_at_trx_commit=2"}}`, "spec.mysql.additionalConfigFiles"},
		{`externalClusters: [{name: old}]`, "spec.externalClusters[0]: Required"},
		{`externalClusters: [{name: old, $S3}, {name: old, $PVC}]`, "Duplicate"},
	} {
		refusedWith(t, tc[0], validate.Cluster(withSpec(t, valid(), tc[0])), tc[1])
	}
}

func TestARecoveryIsRefusedWithFieldAndRemedy(t *testing.T) {
	for _, tc := range [][2]string{
		{`backup: {name: b}`, ""},
		{`source: old, backupID: b, recoveryTarget: {}, owner: shop, secret: {name: shop}`, ""},
		{`source: old, recoveryTarget: {targetTime: "2026-03-01T15:30:00.25+01:00"}`, ""},
		{``, "recovery.source: Required"},
		{`source: other`, `add an entry named "other"`},
		{`source: old, backup: {name: b}`, "exclude each other"},
		{`backup: {name: b}, backupID: b`, "remove backupID"},
		{`backup: {name: b}, archiveID: a`, "remove archiveID"},
		{`source: old, recoveryTarget: {targetTime: "2026-03-01 14:30:00"}`, "with a time zone"},
		{`source: old, recoveryTarget: {targetImmediate: true, targetGTID: "$UUID:1"}`, "set only one"},
		{`source: old, recoveryTarget: {targetBeforeGTID: "$UUID:1-2"}`, "names 2 transactions"},
		{`source: old, owner: root, secret: {name: shop}`, "is reserved"},
		{`source: old, owner: shop`, "recovery.secret: Required"},
		{`source: old, secret: {name: c1-root}`, "recovery.secret.name"},
	} {
		c := withSpec(t, valid(), "$SOURCE, bootstrap: {recovery: {"+tc[0]+"}}")
		c.DefaultStored(nil)
		refusedWith(t, tc[0], validate.Cluster(c), tc[1])
	}
	both := "bootstrap: {initdb: {database: app}, recovery: {backup: {name: b}}}"
	refusedWith(t, both, validate.Cluster(withSpec(t, valid(), both)), "remove initdb")
}

func TestARecoveryCanBeCorrectedUntilEstablishedAndNeverRunsAgain(t *testing.T) {
	const recovered = "$SOURCE, bootstrap: {recovery: {source: old}}"
	const retargeted = "$SOURCE, bootstrap: {recovery: {source: old, recoveryTarget: {targetImmediate: true}}}"
	for _, tc := range []struct {
		primary, before, after, refused string
		warns                           bool
	}{
		{"", recovered, retargeted, "", false},
		{"", recovered, "", "", false},
		{"c1-1", recovered, retargeted, "", true},
		{"c1-1", recovered, "bootstrap: {recovery: {source: old}}", "", false},
		{"c1-1", recovered, "", "keep it", true},
		{"c1-1", recovered, "$SOURCE, bootstrap: {recovery: {source: old, secret: {name: s}}}", "in the Secret", true},
		{"c1-1", "", recovered, "create a new Cluster", true},
	} {
		before, after := withSpec(t, valid(), tc.before), withSpec(t, valid(), tc.after)
		before.Status.CurrentPrimary, after.Status.CurrentPrimary = tc.primary, tc.primary
		refusedWith(t, tc.after, validate.Update(before, after), tc.refused)
		if got := validate.Unfollowed(before, after); (len(got) > 0) != tc.warns {
			t.Errorf("%s: warnings %q", tc.after, got)
		}
	}
}

func TestBackupSettingsWithoutEffectOrProtectionGiveAWarning(t *testing.T) {
	for spec, want := range map[string]string{
		`target: primary`:                                                    "has no store",
		`$S3, longTermRetention: {yearly: 1}`:                                "Set retentionPolicy",
		`$S3, xtrabackupOptions: [--a=b]`:                                    "is ignored",
		`objectStore: {bucket: b12, $ROLE, endpoint: "http://minio"}`:        "unencrypted",
		`objectStore: {bucket: b12, $ROLE, tls: {insecureSkipVerify: true}}`: "not verified",
	} {
		got := validate.NewAdvice(valid(), withSpec(t, valid(), "backup: {"+spec+"}"))
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want %q", spec, got, want)
		}
	}
}

func TestEachLongTermCountThatFallsGivesAWarning(t *testing.T) {
	before := withSpec(t, valid(), "backup: {$S3, longTermRetention: {weekly: 4, yearly: 7}}")
	before.Status.CurrentPrimary = "c1-1"
	for policy, want := range map[string]int{"null": 0, "{weekly: 5, yearly: 7}": 0, "{weekly: 4}": 0, "{weekly: 1}": 1, "{weekly: 1, yearly: 0}": 2} {
		if got := validate.Unfollowed(before, withSpec(t, valid(), "backup: {$S3, longTermRetention: "+policy+"}")); len(got) != want {
			t.Errorf("%s: got %q", policy, got)
		}
	}
}
