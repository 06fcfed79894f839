package sweeps

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func TestSweepRunbooksOfWrites(t *testing.T) {
	extended(featureOperations).Parallel(t)
	sweep{
		name: "runbooks-writes", flavor: api.FlavorMySQL, instances: 2, initial: withoutGracePeriod,
		mistakes: []mistake{
			runbookRefusedClient(), runbookTooManyConnections(), runbookGlobalLock(), runbookPrimaryMadeReadOnly(), runbookForeignHeartbeat(),
			runbookLockedApplier(), runbookSemiSyncStalled(), runbookDumpOfAllDatabases(), runbookLockedAccount(),
		},
	}.run(t)
}

func TestSweepRunbooksWithoutTheProfile(t *testing.T) {
	extended(featureOperations).Parallel(t)
	for _, flavor := range []api.Flavor{api.FlavorMySQL, api.FlavorMariaDB} {
		t.Run(string(flavor), sweep{
			name: "runbooks-plain-" + string(flavor), flavor: flavor, instances: 2,
			noProfile: "the remedy disables semi-sync, which the profile refuses",
			mistakes:  []mistake{runbookSemiSyncStalled()},
		}.run)
	}
}

func TestSweepRunbooksOfOneInstance(t *testing.T) {
	extended(featureOperations).Parallel(t)
	ca := pkitest.New(t, "servers")
	certificate := func(t *testing.T, r *sweepRun, days int) *corev1.Secret {
		id := ca.Issue(t, pkitest.Leaf{CommonName: "db", Hosts: []string{"demo-rw", "*." + r.Namespace + ".svc"}, NotAfter: time.Now().AddDate(0, 0, days)})
		return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: "own-tls"}, Data: map[string][]byte{
			api.SecretKeyCA: ca.Certificate, corev1.TLSCertKey: id.Certificate, corev1.TLSPrivateKeyKey: id.Key,
		}}
	}
	sweep{
		name: "runbooks-single", flavor: api.FlavorMariaDB, instances: 1,
		prepare: func(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
			must(t, r.e.Client.Create(t.Context(), certificate(t, r, 365)))
			own := &corev1.LocalObjectReference{Name: "own-tls"}
			s.Certificates = &api.CertificatesConfiguration{ServerCASecret: own, ServerTLSSecret: own}
			s.PrimaryUpdateStrategy = "manual"
		},
		final: func(s *api.ClusterSpec) {
			s.MySQL.Parameters["table_open_cache_instances"] = "2"
		},
		mistakes: []mistake{{
			name: "a certificate expires", runbook: "CnmsqlCertificateExpires",
			commit: func(t *testing.T, r *sweepRun) {
				must(t, r.e.Client.Update(t.Context(), certificate(t, r, 3)))
				r.showsSymptom(t, api.ReasonCertificateExpiring)
			},
			correct: func(t *testing.T, r *sweepRun) {
				r.typesAndReads(t, advised(t, "CnmsqlCertificateExpires", "`kubectl cnmsql certificates demo`"), "own-tls")
				must(t, r.e.Client.Update(t.Context(), certificate(t, r, 365)))
				becomesTrue(t, r.e, r.cluster, api.ConditionCertificatesReady)
			},
		}, runbookTooManyConnections(), runbookForeignWebhook(), runbookHungServer(), runbookOutdatedPod(), runbookTwoWriters()},
	}.run(t)
}

func runbookHungServer() mistake {
	return mistake{
		name: "the server hangs", runbook: "Writes hang",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.HangServer(t.Context(), r.key("demo-1")))
			r.showsSymptom(t, api.ReasonServerHung)
		},
		correct: func(t *testing.T, r *sweepRun) {
			before := podUIDs(t, r.e, r.cluster)
			r.typesAndConfirms(t, advised(t, "Writes hang", "`kubectl cnmsql restart`"))
			r.settles(t)
			NewWithT(t).Expect(recreatedPods(t, r.e, r.cluster, before)).To(ConsistOf("demo-1"))
		},
	}
}

func runbookOutdatedPod() mistake {
	return mistake{
		name: "a change waits for a restart", runbook: "CnmsqlConfigurationOutdated",
		commit: func(t *testing.T, r *sweepRun) {
			r.typesSpec(t, `{"mysql":{"parameters":{"table_open_cache_instances":"2"}}}`)
			r.showsSymptom(t, api.ReasonPodsOutdated)
			r.alertSees(t, "demo-1", "cnmsql_instance_config_outdated", "1")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.typesAndConfirms(t, advised(t, "CnmsqlConfigurationOutdated", "`kubectl cnmsql restart demo --wait`"))
			r.alertSees(t, "demo-1", "cnmsql_instance_config_outdated", "0")
		},
	}
}

func runbookTwoWriters() mistake {
	alert := func(t *testing.T, r *sweepRun) AsyncAssertion {
		return NewWithT(t).Eventually(func() (bool, error) {
			all, err := operatorMetrics(t, r.e)
			return strings.Contains(all, `cnmsql_cluster_two_writers{cluster="west",namespace="`+r.Namespace+`"} 1`), err
		}, 2*reportedWithin, "1s")
	}
	return mistake{
		name: "a standby is promoted while its source serves", runbook: "CnmsqlTwoWriters",
		commit: func(t *testing.T, r *sweepRun) {
			secretOf(t, r.e, r.key("regions"), map[string][]byte{"password": []byte("secret")})
			west := r.flavor.SmallCluster(r.key("west"), 1)
			pair(west, "demo", true)
			changeSpec(t, r.e, r.cluster, "/spec/managed/roles", west.Spec.Managed.Roles)
			createReady(t, r.e, west)
			awaitReplicaReason(t, r.e, r.key("west"), api.ReasonFollowing)
			r.typesAndConfirms(t, "kubectl cnmsql replica promote west --force --wait")
			alert(t, r).Should(BeTrue())
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.typesAndConfirms(t, advised(t, "CnmsqlTwoWriters", "`kubectl cnmsql replica demote`")+" west --wait")
			alert(t, r).Should(BeFalse())
			NewWithT(t).Expect(r.query(t, "west", "SELECT "+r.flavor.ReadOnly)).To(ConsistOf("1"))
			remove(t, r.e, r.key("west"))
			r.typesSpec(t, `{"managed":{"roles":null}}`)
		},
	}
}

func runbookRefusedClient() mistake {
	write := func(t *testing.T, r *sweepRun, host, user, secret string) error {
		db, err := r.db.Login(user, secretValue(t, r.e, r.key(secret), api.SecretKeyPassword), "app").Open(host)
		must(t, err)
		defer db.Close()
		_, err = db.ExecContext(t.Context(), "DELETE FROM ledger WHERE id = -1")
		return err
	}
	return mistake{
		name: "a client has the wrong host or login", runbook: "Application errors",
		commit: func(t *testing.T, r *sweepRun) {
			refused := func(number uint16, host, user, secret string) {
				NewWithT(t).Eventually(func() error { return write(t, r, host, user, secret) }, judgeWithin, "1s").Should(MatchError(&mysql.MySQLError{Number: number}))
			}
			refused(1290, "demo-ro", "app", "demo-app")
			refused(1045, "demo-rw", "app", "demo-root")
			refused(1045, "demo-rw", "root", "demo-root")
		},
		correct: func(t *testing.T, r *sweepRun) {
			must(t, write(t, r, advised(t, "Application errors", "`demo-rw`"), "app", "demo-app"))
		},
	}
}

func runbookTooManyConnections() mistake {
	const connected = "mysql_global_status_threads_connected"
	var pool *sql.DB
	return mistake{
		name: "a pool takes all connections", runbook: "CnmsqlConnectionsNearLimit",
		commit: func(t *testing.T, r *sweepRun) {
			var err error
			pool, err = r.db.Service("rw")
			must(t, err)
			t.Cleanup(func() { _ = pool.Close() })
			pool.SetMaxIdleConns(1000)
			var held []*sql.Conn
			NewWithT(t).Eventually(func() error {
				session, err := pool.Conn(t.Context())
				if err == nil {
					held = append(held, session)
				}
				return err
			}, sweepWithin, "1ms").Should(MatchError(&mysql.MySQLError{Number: 1040}))
			for _, session := range held {
				must(t, session.Close())
			}
			r.alertSees(t, "demo-1", connected, `9\d|1\d\d`)
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "CnmsqlConnectionsNearLimit", "If most sessions sleep, shrink the pools")
			r.typesAndReads(t, "kubectl cnmsql mysql demo -- -e 'SHOW PROCESSLIST'", "Sleep")
			pool.SetMaxIdleConns(5)
			r.alertSees(t, "demo-1", connected, `[1-4]?\d`)
		},
	}
}

func runbookGlobalLock() mistake {
	var holder int64
	return mistake{
		name: "a session keeps the global read lock", runbook: "Writes hang",
		commit: func(t *testing.T, r *sweepRun) {
			r.typesSQL(t, "demo-1", "GRANT RELOAD ON *.* TO app")
			holder = incidentSession(t, r.e, r.cluster, "demo-1", "FLUSH TABLES WITH READ LOCK")
			r.showsSymptom(t, api.ReasonCommitsWait)
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.typesAndReads(t, advised(t, "Writes hang", "`kubectl cnmsql top`"), "global", fmt.Sprintf(" %d ", holder))
			r.typesSQL(t, "demo-1", fmt.Sprintf("KILL %d; REVOKE RELOAD ON *.* FROM app", holder))
		},
	}
}

func runbookPrimaryMadeReadOnly() mistake {
	return mistake{
		name: "a tool makes the primary read-only", runbook: "CnmsqlPrimaryMadeReadOnly",
		commit: func(t *testing.T, r *sweepRun) { r.typesSQL(t, "demo-1", "SET GLOBAL read_only = ON") },
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "CnmsqlPrimaryMadeReadOnly", "the manager [reverted it]")
			r.alertSees(t, "demo-1", "cnmsql_primary_reasserts_total", "1")
		},
	}
}

func runbookForeignHeartbeat() mistake {
	return mistake{
		name: "another table has the heartbeat's name", runbook: "CnmsqlHeartbeatFails",
		commit: func(t *testing.T, r *sweepRun) {
			r.typesSQL(t, "demo-1", "USE heartbeat; CREATE TABLE other (id INT PRIMARY KEY); RENAME TABLE heartbeat TO former, other TO heartbeat; DROP TABLE former")
			r.alertSees(t, "demo-1", "cnmsql_instance_heartbeat_failing", "1")
		},
		correct: func(t *testing.T, r *sweepRun) {
			table := advised(t, "CnmsqlHeartbeatFails", "`heartbeat.heartbeat`")
			r.typesAndReads(t, "kubectl logs demo-1 -c mysql | grep heartbeat", table)
			r.typesSQL(t, "demo-1", "RENAME TABLE "+table+" TO app.heartbeat")
			r.alertSees(t, "demo-1", "cnmsql_instance_heartbeat_failing", "0")
			r.alertSees(t, "demo-2", "cnmsql_replication_lag_seconds", `[01](\.\d+)?`)
		},
	}
}

func fenceAllReplicas(t *testing.T, r *sweepRun) {
	t.Helper()
	r.types(t, "kubectl annotate mysql demo "+api.AnnotationFencing+"="+strings.Join(replicasOf(status(t, r.e, r.cluster)), ","))
}

func runbookSemiSyncStalled() mistake {
	return mistake{
		name: "no replica acknowledges", runbook: "Writes hang",
		commit: func(t *testing.T, r *sweepRun) {
			fenceAllReplicas(t, r)
			r.showsSymptom(t, api.ReasonSemiSyncStalled)
			NewWithT(t).Eventually(func() bool { return r.writer.Ledger.Acked(time.Now().Add(-2 * time.Second)) }, judgeWithin, "200ms").Should(BeFalse())
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "Writes hang", "Disabling semi-sync releases all commits")
			within := judgeWithin
			if status(t, r.e, r.cluster).Spec.Profile == "" {
				r.typesSpec(t, `{"minSyncReplicas":0,"mysql":{"semiSync":{"enabled":false}}}`)
			} else {
				r.typesSpec(t, `{"mysql":{"semiSync":{"timeoutMillis":60000}}}`)
				within += time.Minute
			}
			must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), within))
			r.types(t, "kubectl annotate mysql demo "+api.AnnotationFencing+"-")
			r.typesSpec(t, `{"minSyncReplicas":1,"mysql":{"semiSync":{"enabled":true,"timeoutMillis":null}}}`)
			must(t, r.e.AwaitAckers(t.Context(), r.cluster, sweepWithin))
		},
	}
}

func runbookSemiSyncTimedOut() mistake {
	unacknowledged := func(t *testing.T, r *sweepRun, value int) {
		NewWithT(t).Eventually(func() (string, error) { return operatorMetrics(t, r.e) }, 2*reportedWithin, "1s").Should(
			ContainSubstring(`cnmsql_commits_unacknowledged{cluster="demo",namespace=%q} %d`, r.Namespace, value))
	}
	return mistake{
		name: "semi-sync times out", runbook: "CnmsqlSemiSyncOff",
		commit: func(t *testing.T, r *sweepRun) {
			r.typesSpec(t, `{"mysql":{"semiSync":{"timeoutMillis":1000}}}`)
			fenceAllReplicas(t, r)
			r.showsSymptom(t, api.ReasonSemiSyncOff)
			unacknowledged(t, r, 1)
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "CnmsqlSemiSyncOff", "Bring a replica back")
			r.types(t, "kubectl cnmsql fence off demo 2")
			r.losesSymptom(t, api.ReasonSemiSyncOff)
			advised(t, "CnmsqlCommitsUnacknowledged", "bring replicas back")
			r.types(t, "kubectl cnmsql fence off demo 3")
			unacknowledged(t, r, 0)
			r.typesSpec(t, `{"mysql":{"semiSync":{"timeoutMillis":null}}}`)
		},
	}
}
