package cmd

import (
	"reflect"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestTableNamesMayBeBackquoted(t *testing.T) {
	for text, want := range map[string][][]string{
		"app.orders, app.it's":    {{"app", "orders"}, {"app", "it's"}},
		"`a.b`.`c,``d`,e.`` `` `": nil,
		"`a.b`.`c,``d`,e.f g":     {{"a.b", "c,`d"}, {"e", "f g"}},
		"orders":                  nil,
		"a.b.c":                   nil,
		"a.b,":                    nil,
		"a.`b":                    nil,
		"a.``":                    nil,
	} {
		if got, err := parseNames([]string{text}, 2); !reflect.DeepEqual(got, want) || (err == nil) != (want != nil) {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}

func TestRestoreDryRunPrintsThePlanAndTheManifest(t *testing.T) {
	w := newBackupWorld(t, storedCluster())
	w.instance.archive = "earlier"
	out, err := w.line("restore c1 --tables app.`v1.orders` --databases logs --into copy --dry-run --target-before-gtid " + badGTID)
	wantAll(t, out, err, "# Restore backup base-1")
	var got api.Restore
	want := api.RestoreSpec{
		BackupReference: api.BackupReference{ArchiveID: "earlier"}, RecoveryTarget: &api.RecoveryTarget{TargetBeforeGTID: badGTID},
		Databases: []api.DatabaseName{"logs"}, Tables: []api.TableName{{Database: "app", Name: "v1.orders"}}, Into: "copy",
	}
	want.Cluster.Name = "c1"
	if err := yaml.UnmarshalStrict([]byte(out), &got); err != nil || got.Kind != "Restore" || !reflect.DeepEqual(got.Spec, want) {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestBadRestoreArgumentsAreRefused(t *testing.T) {
	for line, part := range map[string]string{
		"":                           "--tables or --databases",
		"--tables orders":            "DATABASE.TABLE",
		"--databases mysql":          "spec.databases[0]",
		"--databases app --into a.b": "--into",
		"--databases app --replace":  "--target-latest",
		"--databases app --replace --target-latest":          "--yes",
		"--databases app --exact":                            "spec.replace",
		"--databases app --backup none":                      "--backup none",
		"--databases app --source none":                      "--source none",
		"--databases app --target-gtid 0-1-5":                "spec.recoveryTarget",
		"--databases app --target-time 2036-01-01T00:00:00Z": "in the future",
	} {
		_, err := newBackupWorld(t, storedCluster()).line("restore c1 " + line)
		wantError(t, err, part)
	}
}

func TestRestoreWaitsForATargetThatIsNotArchivedYet(t *testing.T) {
	state := func(phase api.RestorePhase, reason string) func(*api.Restore) {
		return func(r *api.Restore) {
			r.Status = api.RestoreStatus{
				Phase: phase, BackupID: "b1", TableCount: 1, Rows: 7, ReplacedIn: "kept", Warning: "look", Error: "why",
				Conditions: []metav1.Condition{{Type: api.ConditionCompleted, Reason: reason}},
			}
		}
	}
	const line = "restore c1 --tables app.orders --replace --yes --wait --target-before-gtid " + badGTID
	w := newBackupWorld(t, storedCluster())
	w.instance.failure = &protocol.Failure{Cause: protocol.CauseTargetBeyondArchive, Message: "not yet"}
	_, err := w.line("restore c1 --tables app.orders --dry-run --target-before-gtid " + badGTID)
	wantError(t, err, "Without --dry-run, the Restore waits")

	progress(w, func(*api.Restore) bool { return true }, state(api.RestoreCompleted, api.ReasonBackupCompleted))
	out, err := w.line(line)
	wantAll(t, out, err, "rows: 7", "database kept", "Warning: look")

	progress(w, func(*api.Restore) bool { return true }, state(api.RestoreFailed, string(protocol.CauseTableExists)))
	_, err = w.line(line + " --name again")
	wantError(t, err, "(TableExists): why")

	progress(w, func(*api.Restore) bool { return true }, func(r *api.Restore) {
		state(api.RestoreCompleted, api.ReasonBackupCompleted)(r)
		r.Status.BackupID = ""
	})
	_, err = w.line(line + " --name recreated")
	wantError(t, err, "loaded nothing")

	w.instance.failure.Cause = protocol.CauseTargetBeforeBackup
	_, err = w.line(line + " --name early")
	wantError(t, err, "cannot restore (TargetBeforeBackup)")

	w.instance.failure.Cause = protocol.CauseIncompatibleServer
	_, err = w.line(line + " --name upgraded")
	wantError(t, err, "a new Cluster, not in c1")
}

func TestAnExactRestorePrintsItsUndo(t *testing.T) {
	const line = "restore c1 --databases app --replace --exact --yes --target-immediate"
	out, err := newBackupWorld(t, storedCluster()).line(line + " --name back")
	wantAll(t, out, err, "kubectl describe myrestore back -n a")

	w := newBackupWorld(t, storedCluster())
	progress(w, func(*api.Restore) bool { return true }, func(r *api.Restore) {
		r.Status = api.RestoreStatus{
			Phase: api.RestoreCompleted, BackupID: "b1", ReplacedIn: "kept", Conditions: []metav1.Condition{{Type: api.ConditionCompleted}},
		}
	})
	out, err = w.line(line + " --wait")
	wantAll(t, out, err, "kubectl cnmsql mysql c1 -n a -- -NBre 'SELECT script FROM kept.cnmsql_undo' > kept.sql && ")
}

func TestBackupFindSuggestsARestore(t *testing.T) {
	out, err := newBackupWorld(t, storedCluster()).line("backup find c1")
	wantAll(t, out, err, "kubectl cnmsql restore c1 --namespace a --tables shop.orders --target-before-gtid "+badGTID+" --into shop_restored --wait")
}

func TestADroppedDatabaseIsSuggestedWhole(t *testing.T) {
	for want, tables := range map[string][]string{
		"--databases shop":        {"shop.*"},
		"--tables shop.a,shop.b":  {"shop.a", "shop.b"},
		"--tables DATABASE.TABLE": {"it's.*"},
	} {
		if got := protocol.RestoreCommand("a", "c1", "", tables, gtid.Set{}); !strings.Contains(got, want+" ") {
			t.Errorf("%q: %s", tables, got)
		}
	}
}
