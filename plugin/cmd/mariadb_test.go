package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/instance/flavor"
)

func TestTheLoginRunsMariaDBsClient(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{"mariadb": "#!/bin/sh\necho \"$MYSQL_PWD $*\"\n", "password": "secret"} {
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
	for who, options := range map[string]string{"typed": "", "piped": " --sandbox"} {
		c := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(login(d), objects.PathCredentials, dir), "mysql", "root", who, "-N")
		c.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
		want := "secret --no-defaults --skip-ssl --socket=" + objects.PathRun + "/mysql.sock --user=root" + options + " -N\n"
		if got, err := c.Output(); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", who, got, err)
		}
	}
}

func TestTheManifestOfAMariaDBCluster(t *testing.T) {
	w := newWorld(t)
	out, err := w.call("cluster", "create", "shop", "--flavor", "mariadb")
	if err != nil || !strings.Contains(out, "  flavor: mariadb\n  imageName: "+api.DefaultMariaDBImageName+"\n") {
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
