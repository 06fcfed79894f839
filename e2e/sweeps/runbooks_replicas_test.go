package sweeps

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// demo-1 stays the primary, as in the page's examples.
func TestSweepRunbooksOfReplicas(t *testing.T) {
	extended(featureOperations).Parallel(t)
	sweep{
		name: "runbooks-replicas", flavor: api.FlavorMariaDB, instances: 3,
		initial: func(s *api.ClusterSpec) {
			withoutGracePeriod(s)
			// The profile would re-clone a diverged replica after a minute, and so race with the remedy.
			s.FailoverPolicy = &api.FailoverPolicy{AutoReinit: []api.AutoReinitRule{{Cause: api.ReinitDiverged, After: &metav1.Duration{Duration: time.Hour}}}}
		},
		mistakes: []mistake{
			runbookFirstQuestions(), runbookStoppedApplier(), runbookCrashedContainer(),
			runbookForgottenFence(), runbookPasswordWaitsForAFence(), runbookBypassedReadOnly(), runbookDamagedRelayLog(),
			runbookErrantWrite(), runbookDuplicateKey(), runbookUnloggedTable(), runbookDumpOfAllDatabases(),
		},
	}.run(t)
}

func runbookFirstQuestions() mistake {
	return mistake{
		name: "the first questions", runbook: "Start here",
		commit: func(*testing.T, *sweepRun) {},
		correct: func(t *testing.T, r *sweepRun) {
			found := regexp.MustCompile("[|;] `(kubectl [^`]+)`").FindAllStringSubmatch(troubleshootingEntries(t)["Start here"], -1)
			NewWithT(t).Expect(found).NotTo(BeEmpty())
			for _, command := range found {
				r.typesAndReads(t, strings.Replace(command[1], "cnmsql-system", framework.OperatorNamespace, 1), "demo")
			}
		},
	}
}

func runbookLockedApplier() mistake {
	return mistake{
		name: "a lock holds up the applier", runbook: "A replica lags",
		commit: func(t *testing.T, r *sweepRun) {
			asked(t, r.e, r.cluster, "demo-2", "SELECT COUNT(*) FROM ledger")
			incidentSession(t, r.e, r.cluster, "demo-2", "LOCK TABLES ledger READ")
			r.typesAndReads(t, "kubectl cnmsql status demo", "'KILL")
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "A replica lags", "run the `KILL` that is shown")
			shown := regexp.MustCompile(`kubectl cnmsql mysql [^']*'KILL \d+'`).FindString(strings.Join(strings.Fields(r.output), " "))
			r.types(t, shown)
			statusShows(t, r.e, r.cluster, "demo-2", HaveField("Lag", BeNil()))
		},
	}
}

func runbookStoppedApplier() mistake {
	return mistake{
		name: "replication is stopped", runbook: "CnmsqlReplicationStopped",
		commit: func(t *testing.T, r *sweepRun) { r.typesSQL(t, "demo-2", "STOP REPLICA") },
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "A replica lags", "The instance manager restarts it")
			rows := func() string { return asked(t, r.e, r.cluster, "demo-2", "SELECT COUNT(*) FROM ledger") }
			NewWithT(t).Eventually(rows, reportedWithin, "1s").ShouldNot(Equal(rows()))
		},
	}
}

func runbookCrashedContainer() mistake {
	return mistake{
		name: "a container crashes", runbook: "A server crashed",
		commit: func(t *testing.T, r *sweepRun) { must(t, r.e.KillContainer(t.Context(), r.key("demo-2"))) },
		correct: func(t *testing.T, r *sweepRun) {
			r.typesAndReads(t, advisedBlock(t, "A server crashed", "get events"), "demo-2", "137")
			r.typesAndReads(t, advisedBlock(t, "A server crashed", "--previous"), "ready for connections")
		},
	}
}

func runbookForgottenFence() mistake {
	return mistake{
		name: "a fence is forgotten", runbook: "CnmsqlInstanceFenced",
		commit: func(t *testing.T, r *sweepRun) {
			r.types(t, "kubectl cnmsql fence on demo 2 --wait --yes")
			r.alertSees(t, "demo-2", "cnmsql_instance_fenced", "1")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, advised(t, "CnmsqlInstanceFenced", "`kubectl cnmsql fence off demo 2`"))
			r.alertSees(t, "demo-2", "cnmsql_instance_fenced", "0")
		},
	}
}

// The applier is held, so that the damage is in a part that it has not read.
func runbookDamagedRelayLog() mistake {
	return mistake{
		name: "a relay log is damaged", runbook: "A replica may have lost acknowledged commits",
		commit: func(t *testing.T, r *sweepRun) {
			const newest = `f=$(ls /var/lib/mysql/binlog/relay.[0-9]* | tail -n 1); size=$(wc -c < $f); `
			r.typesSQL(t, "demo-1", "CREATE TABLE app.padding (id INT PRIMARY KEY, pad LONGBLOB)")
			asked(t, r.e, r.cluster, "demo-2", "SELECT COUNT(*) FROM padding")
			lock := incidentSession(t, r.e, r.cluster, "demo-2", "LOCK TABLES padding READ")
			// A parallel applier reads ahead, but not past DDL that waits.
			r.typesSQL(t, "demo-1", "ALTER TABLE app.padding COMMENT 'held'; INSERT INTO app.padding SELECT seq, REPEAT('x', 100000) FROM app.seq_1_to_40")
			r.typesAndReads(t, `kubectl exec demo-2 -c mysql -- sh -c '`+newest+
				`[ $size -gt 4000000 ] && dd if=/dev/zero of=$f bs=1000 seek=$((size / 1000 - 500)) count=200 conv=notrunc'`)
			r.typesSQL(t, "demo-2", fmt.Sprint("KILL ", lock))
			r.showsSymptom(t, api.ReasonReplicationBroken)
			r.reports(t, advised(t, "A replica is broken or diverged", "1594"))
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "A replica may have lost acknowledged commits", "This ends by itself")
			r.losesSymptom(t, api.ReasonReplicationBroken)
			r.losesSymptom(t, api.ReasonRelayLogLost)
			r.typesAndReads(t, "kubectl cnmsql mysql demo 2 -- -e 'SELECT COUNT(*) FROM app.padding'", "40")
			r.typesSQL(t, "demo-1", "DROP TABLE app.padding")
		},
	}
}

func recloneAsAdvised(t *testing.T, r *sweepRun) {
	t.Helper()
	r.typesAndConfirms(t, advised(t, "A replica is broken or diverged", "`kubectl cnmsql reinit demo demo-3 --wait`"))
}

func runbookErrantWrite() mistake {
	return mistake{
		name: "a write on a replica", runbook: "A replica is broken or diverged",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.ControlSQL(t.Context(), r.key("demo-3"), "demo", "INSERT INTO app.ledger (id) VALUES (-4711)"))
			r.showsSymptom(t, api.ReasonDiverged)
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.typesAndReads(t, advised(t, "A replica is broken or diverged", "`kubectl cnmsql errant demo`"), "app.ledger", "-4711")
			recloneAsAdvised(t, r)
		},
	}
}

func runbookDuplicateKey() mistake {
	return mistake{
		name: "a replica has other rows", runbook: "A replica is broken or diverged",
		commit: func(t *testing.T, r *sweepRun) {
			r.typesSQL(t, "demo-1", "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY, item TEXT)")
			NewWithT(t).Eventually(func() error {
				return r.e.ControlSQL(t.Context(), r.key("demo-3"), "demo", "SET sql_log_bin = 0; INSERT INTO shop.orders VALUES (1, 'both'), (2, 'stray')")
			}, judgeWithin, "1s").Should(Succeed())
			r.typesSQL(t, "demo-1", "INSERT INTO shop.orders VALUES (1, 'both')")
			r.showsSymptom(t, api.ReasonReplicationBroken)
			r.reports(t, "demo-3", "1062")
		},
		correct: func(t *testing.T, r *sweepRun) {
			compare := advisedBlock(t, "A replica is broken or diverged", "query=") + "\n" + advisedBlock(t, "A replica is broken or diverged", "diff ")
			r.typesAndReads(t, compare+" || true", "> 2\tstray")
			r.typesSQL(t, "demo-1", "INSERT INTO shop.orders VALUES (2, 'stray')")
			recloneAsAdvised(t, r)
			r.types(t, compare)
			r.typesSQL(t, "demo-1", "DROP DATABASE shop")
		},
	}
}

// TestDatabaseFromMyloaderIsReportedAndSurvivesASwitchover has the case in which the primary is right.
func runbookUnloggedTable() mistake {
	return mistake{
		name: "only a replica has a table", runbook: "CnmsqlUnloggedChanges",
		commit: func(t *testing.T, r *sweepRun) {
			must(t, r.e.ControlSQL(t.Context(), r.key("demo-3"), "demo", "SET sql_log_bin = 0; CREATE TABLE app.loaded (id INT PRIMARY KEY) SELECT 7 AS id"))
			r.showsSymptom(t, api.ReasonUnloggedChanges)
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, asRootInPod("demo-3", "mariadb-dump", "app loaded")+" > loaded.sql", "kubectl cnmsql mysql demo -- app < loaded.sql")
			recloneAsAdvised(t, r)
			r.losesSymptom(t, api.ReasonUnloggedChanges)
			NewWithT(t).Expect(asked(t, r.e, r.cluster, "demo-3", "SELECT id FROM loaded")).To(Equal("7"))
		},
	}
}
