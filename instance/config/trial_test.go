package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// changedWhileRunning starts a server with one configuration, and gives generation 2 another. next waits for one
// attempt to validate it.
func changedWhileRunning(t *testing.T, from, to api.MySQLConfiguration) (c *Configurer, next func() report.Configuration) {
	t.Helper()
	cluster := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", ResourceVersion: "1", Generation: 1}}
	cluster.Spec = api.ClusterSpec{Instances: 1, MySQL: from}
	cluster.Default()
	c = newConfigurer(t, func() *api.Cluster { return cluster })
	done := make(chan struct{}, 1)
	c.Paths.Run, c.Paths.Tmp, c.Reaper, c.Changed = t.TempDir(), t.TempDir(), mysqltest.Reaper(), func() { done <- struct{}{} }
	c.Mysqld = func(...string) mysqld.Command { return mysqld.Command{} }
	if _, err := c.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.Configuration()
	cluster.ResourceVersion, cluster.Generation, cluster.Spec.MySQL = "2", 2, to
	cluster.Default()
	return c, func() report.Configuration {
		c.Configuration()
		<-done
		return c.Configuration()
	}
}

func TestValidationThatCannotRunIsUnknownAndRepeated(t *testing.T) {
	for name, command := range map[string][]string{"does not start": {"/absent"}, "is killed": {"/bin/sh", "-c", "kill -9 $$"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, next := changedWhileRunning(t, api.MySQLConfiguration{}, api.MySQLConfiguration{Parameters: map[string]string{"max_connections": "70"}})
			c.Mysqld = func(...string) mysqld.Command {
				defer func() { command = []string{"/bin/sh", "-c", ":"} }()
				return mysqld.Command{Args: command}
			}
			for _, checked := range []int64{1, 2} {
				if now := next(); now.Generation != checked || now.Refused != "" {
					t.Fatalf("want generation %d checked: %+v", checked, now)
				}
			}
		})
	}
}

func TestOnlyANewLibraryMustBeInTheImage(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "present.so"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	from := api.MySQLConfiguration{Plugins: []string{"former"}, Components: []string{"component_former"}}
	for missing, to := range map[string]api.MySQLConfiguration{
		"":                    {Plugins: []string{"former", "present.so"}, Components: from.Components},
		"absent.so":           {Plugins: []string{"absent"}},
		"component_absent.so": {Components: []string{"file://component_absent"}},
	} {
		c, next := changedWhileRunning(t, from, to)
		c.Mysqld = func(...string) mysqld.Command {
			return mysqld.Command{Args: []string{"/bin/sh", "-c", `printf 'Variables (--variable-name=value)\nplugin-dir %s\nTo see what \n' "$0"`, dir}}
		}
		if now := next(); now.Generation != 2 || (now.Refused == "") != (missing == "") || !strings.Contains(now.Refused, missing) {
			t.Errorf("want %q missing: %+v", missing, now)
		}
	}
}
