package sweeps

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func runbookPasswordWaitsForAFence() mistake {
	return mistake{
		name: "a password waits for a fenced instance", runbook: "A changed password is not applied",
		commit: func(t *testing.T, r *sweepRun) {
			r.types(t, "kubectl cnmsql fence on demo 3 --wait --yes", "kubectl cnmsql password rotate demo replication --yes")
			r.typesAndReads(t, "kubectl get mysql demo -o jsonpath='{.status.passwords}'", "demo-3")
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "A changed password is not applied", "unfence")
			r.types(t, "kubectl cnmsql fence off demo 3")
			r.losesSymptom(t, api.ReasonPasswordChanging)
			r.losesSymptom(t, api.ReasonPasswordRetiring)
			becomesTrue(t, r.e, r.cluster, api.ConditionPasswordsApplied)
		},
	}
}

func runbookLockedAccount() mistake {
	return mistake{
		name: "root is locked, and its Secret is unusable", runbook: "A changed password is not applied",
		commit: func(t *testing.T, r *sweepRun) {
			r.typesSQL(t, "demo-1", "ALTER USER root@localhost ACCOUNT LOCK")
			r.showsSymptom(t, api.ReasonPasswordNotApplied)
			r.types(t, `kubectl patch secret demo-root -p '{"stringData":{"password":"two\nlines"}}'`)
			must(t, r.e.AwaitCondition(t.Context(), r.cluster, api.ConditionCredentialsReady, metav1.ConditionFalse, reportedWithin))
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "A changed password is not applied", "Put a new password that the server accepts in the Secret, or create or unlock the account")
			r.types(t, `kubectl patch secret demo-root -p '{"stringData":{"password":"one-line"}}'`)
			r.typesAsControl(t, "ALTER USER root@localhost ACCOUNT UNLOCK;")
			r.losesSymptom(t, api.ReasonPasswordNotApplied)
			becomesTrue(t, r.e, r.cluster, api.ConditionPasswordsApplied)
			must(t, r.e.SQL(t.Context(), r.key("demo-1"), "demo", "DO 1"))
			r.typesSQL(t, "demo-1", "DO 1")
		},
	}
}

func runbookBypassedReadOnly() mistake {
	return mistake{
		name: "accounts bypass read_only", runbook: "A MariaDB Cluster reports a weaker guarantee",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.ControlSQL(t.Context(), r.key("demo-1"), "demo", "CREATE USER loader@localhost, cron@localhost, dba@localhost; CREATE ROLE admins; "+
				"GRANT admins TO dba@localhost; GRANT READ_ONLY ADMIN ON *.* TO loader@localhost, cron@localhost, admins"))
			r.showsSymptom(t, api.ReasonReadOnlyBypassed)
			r.reports(t, "loader", "cron", "dba")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.typesSQL(t, "demo-1", "DROP USER loader@localhost")
			r.typesAsControl(t, advised(t, "A MariaDB Cluster reports a weaker guarantee", "revoke `READ_ONLY ADMIN`")+" ON *.* FROM cron@localhost, admins;")
			r.losesSymptom(t, api.ReasonReadOnlyBypassed)
		},
	}
}

// The dump is from a server whose root and app have other passwords. It is loaded without the plugin, which would skip
// the schema mysql.
func runbookDumpOfAllDatabases() mistake {
	return mistake{
		name: "a dump of all databases is loaded", runbook: "A dump replaced the mysql schema",
		commit: func(t *testing.T, r *sweepRun) {
			old, err := r.e.StartPlainServer(t.Context(), r.key("old"), r.flavor, 100)
			must(t, err)
			_, err = old.SQL(t.Context(), "CREATE USER app IDENTIFIED BY 'of-the-old-server'")
			must(t, err)
			dump := map[api.Flavor]string{api.FlavorMySQL: "mysqldump --set-gtid-purged=OFF", api.FlavorMariaDB: "mariadb-dump"}[r.flavor.Name]
			r.types(t, "kubectl exec old -- "+dump+" -S "+framework.PlainServerDir+"/mysql.sock -u root --all-databases > all.sql",
				"kubectl delete pod,service old --now", asRootInPod("demo-1", r.flavor.Client, "")+" < all.sql")
			r.showsSymptom(t, api.ReasonPasswordNotApplied)
		},
		correct: func(t *testing.T, r *sweepRun) {
			block := advisedBlock(t, "A dump replaced the mysql schema", "READ_ONLY ADMIN")
			if r.flavor.Name == api.FlavorMySQL {
				block = advisedBlock(t, "A dump replaced the mysql schema", "caching_sha2_password")
				r.reports(t, "1146")
				r.typesAndConfirms(t, "kubectl cnmsql reinit demo 2 --wait")
			}
			r.showsSymptom(t, api.ReasonAccountsRepaired)
			var statements string
			for line := range strings.Lines(block) {
				secret := "demo-app"
				if strings.Contains(line, "root@") {
					secret = "demo-root"
				}
				statements += strings.Replace(line, "…", secretValue(t, r.e, r.key(secret), corev1.BasicAuthPasswordKey), 1)
			}
			r.typesAsControl(t, statements+" DROP USER IF EXISTS root@'127.0.0.1', root@'::1', root@old;")
			if r.flavor.Name == api.FlavorMariaDB {
				awaitDumpApplied(t, r, "demo-2")
				awaitDumpApplied(t, r, "demo-3")
			}
			for _, name := range status(t, r.e, r.cluster).Status.InstanceNames {
				asked(t, r.e, r.cluster, name, "SELECT COUNT(*) FROM ledger")
				r.typesSQL(t, name, "DO 1")
			}
			r.losesSymptom(t, api.ReasonPasswordNotApplied)
		},
	}
}

// awaitDumpApplied requires that a MariaDB replica applies the dump, although that drops and recreates mysql.gtid_slave_pos.
func awaitDumpApplied(t *testing.T, r *sweepRun, replica string) {
	t.Helper()
	loaded, err := r.db.Executed(t.Context(), "demo-1")
	must(t, err)
	NewWithT(t).Eventually(func() bool {
		applied, err := r.db.Executed(t.Context(), replica)
		return err == nil && applied.Contains(loaded)
	}, reportedWithin, "1s").Should(BeTrue(), "%s does not apply the dump", replica)
}
