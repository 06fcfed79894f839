package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

func TestTheLoginRunsMariaDBsClient(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{"mariadb": "#!/bin/sh\necho \"$LANG $MYSQL_PWD $*\"\n", "password": "secret"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(dir, filepath.Join(dir, "root")); err != nil {
		t.Fatal(err)
	}
	d, err := flavor.DialectOf(flavor.MariaDB)
	if err != nil {
		t.Fatal(err)
	}
	for inputKind, options := range map[string]string{"typed": "", "piped": " --sandbox"} {
		c := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(login(d), objects.PathCredentials, dir), "mysql", "root", inputKind, "-N")
		c.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
		want := "C.UTF-8 secret --no-defaults --skip-ssl --socket=" + podlayout.PathRun + "/mysql.sock --user=root --default-character-set=utf8mb4" + options + " -N\n"
		if got, err := c.Output(); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", inputKind, got, err)
		}
	}
}

func TestTheManifestOfAMariaDBCluster(t *testing.T) {
	w := newWorld(t)
	out, err := w.call("cluster", "create", "shop", "--flavor", "mariadb")
	if err != nil || !strings.Contains(out, "  flavor: mariadb\n  imageName: docker.io/library/"+api.DefaultMariaDBImageName+"\n") {
		t.Errorf("%v:\n%s", err, out)
	}
	for want, args := range map[string][]string{
		"--flavor":       {"--flavor", "postgres"},
		"spec.imageName": {"--flavor", "mariadb", "--image", "mysql:9.7"},
	} {
		if out, err := w.call(append([]string{"cluster", "create", "shop"}, args...)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, printed %q", args, err, out)
		}
	}
}

func TestReinitReadsPositionsThroughTheTimeline(t *testing.T) {
	c := cluster("a", "c1")
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c1-2", CurrentPrimaryServerUUID: "2", CurrentPrimaryGeneration: 2, PromotionGTIDExecuted: "0-1-100",
		MariaDBTimeline:        []api.TimelineEntry{{Generation: 1, Instance: "c1-1", ServerID: 1}},
		GTIDExecutedByInstance: map[string]string{"c1-1": "0-1-103", "c1-2": "0-2-150", "c1-3": "0-1-90"},
	}
	for name, want := range map[string]string{"c1-1": "had 3 errant transactions", "c1-3": "had no errant transactions"} {
		if got := lastKnown(c, name); !strings.Contains(got, want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// The primary c1-1 has failed at 0-1-100, in its second generation. c1-2 is still in the history of the first.
func TestAcceptLossAndExplainCountMariaDBTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLive(t)
		l.silence("c1-1")
		l.change(func(c *api.Cluster) {
			c.Spec.Flavor, c.Spec.ImageName = api.FlavorMariaDB, api.DefaultMariaDBImageName
			c.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(0))}
			st := &c.Status
			st.CurrentPrimaryServerUUID, st.CurrentPrimaryGeneration, st.PromotionGTIDExecuted = "1", 2, "0-3-92"
			st.MariaDBTimeline = []api.TimelineEntry{{Generation: 1, Instance: "c1-3", ServerID: 3}}
			st.GTIDExecutedByInstance = map[string]string{"c1-1": "0-1-100"}
		})
		for name, executed := range map[string]string{"c1-2": "0-3-90", "c1-3": "0-1-95"} {
			position, err := gtid.ParseMariaDB(executed)
			if err != nil {
				t.Fatal(err)
			}
			r := l.reports[name]
			r.Role.Generation, r.MySQL.ServerUUID, r.MySQL.Executed = 2, strings.TrimPrefix(name, "c1-"), position
		}
		if out := l.must("explain"); !strings.Contains(out, "missing 5 of") {
			t.Error(out)
		}
		out, err := l.accept(agree, "2")
		wantAll(t, out, err, "Promoting c1-2 loses 10 transactions", "c1-3 will be marked as diverged and keep its data, including 5 transactions")
		c := l.stored()
		lost, err := protocol.TimelineOf(&c.Status).Parse(strings.TrimPrefix(c.Annotations[api.AnnotationAcceptLoss], "c1-2="))
		if err != nil || lost.Count() != 10 {
			t.Errorf("annotation %q: %v", c.Annotations[api.AnnotationAcceptLoss], err)
		}
	})
}

func TestBackupFindPrintsAMariaDBManifest(t *testing.T) {
	c := storedCluster()
	c.Spec.Flavor, c.Spec.ImageName = api.FlavorMariaDB, api.DefaultMariaDBImageName
	w := newBackupWorld(t, c)
	w.instance.found = "0-2-57"
	out, err := w.line("backup find --table shop.orders")
	wantAll(t, out, err, "0-2-57  2026-04-01T12:00:00Z", "targetBeforeGTID: 0-2-57", "flavor: mariadb")
}
