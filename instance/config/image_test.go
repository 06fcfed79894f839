package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// configurerOf has a Cluster of this flavor, and an image whose server is the given command.
func configurerOf(t *testing.T, f flavor.Flavor, command ...string) *Configurer {
	t.Helper()
	cluster := &api.Cluster{Spec: api.ClusterSpec{Flavor: api.Flavor(f)}}
	cluster.Name, cluster.Namespace = "c", "ns"
	cluster.Default()
	c := newConfigurer(t, func() *api.Cluster { return cluster })
	c.Paths.Data, c.Paths.Run, c.Reaper, c.server = t.TempDir(), t.TempDir(), mysqltest.Reaper(), nil
	c.Mysqld = func(args ...string) mysqld.Command { return mysqld.Command{Args: slices.Concat(command, args)} }
	var err error
	if c.Dialect, err = flavor.DialectOf(f); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAnImageOfAnotherFlavorOrAnOldVersionStartsNoServer(t *testing.T) {
	prints := func(version string) []string { return []string{"/bin/sh", "-c", "echo server Ver " + version} }
	for _, c := range []struct {
		flavor  flavor.Flavor
		command []string
		says    string
	}{
		{flavor.MySQL, prints("10.11.18-MariaDB"), "is a MariaDB image, but spec.flavor is mysql"},
		{flavor.MariaDB, prints("10.6.20-MariaDB"), "use 10.11.9"},
		{flavor.MariaDB, []string{"no-such-mariadbd"}, "so use a MariaDB image"},
	} {
		_, err := configurerOf(t, c.flavor, c.command...).Prepare(t.Context())
		NewWithT(t).Expect(err).To(MatchError(And(HavePrefix("spec.imageName: "), ContainSubstring(c.says))))
	}
}

func TestAVolumeOfAnotherFlavorStartsNoServer(t *testing.T) {
	g := NewWithT(t)
	for f, file := range map[flavor.Flavor]string{flavor.MySQL: "aria_log_control", flavor.MariaDB: "mysql.ibd"} {
		c := configurerOf(t, f, "/bin/false")
		g.Expect(os.MkdirAll(c.Layout().Data, 0o750)).To(Succeed())
		g.Expect(os.WriteFile(filepath.Join(c.Layout().Data, file), nil, 0o600)).To(Succeed())
		_, err := c.Prepare(t.Context())
		g.Expect(err).To(MatchError(HavePrefix("spec.flavor: is " + string(f) + ", but the volume has")))
	}
}

func TestARealMariaDBValidatesAConfigurationBesideItsRunningServer(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "validation by the help text")
	g := NewWithT(t)
	s := mysqltest.Start(t, "a", mysqltest.Options{})
	g.Expect(filepath.Join(s.Layout.Data, mysqltest.Dialect(t).DataMarker)).To(BeARegularFile())
	c := configurerOf(t, flavor.MariaDB, mysqltest.Command(s.Root, "usr/sbin/mysqld").Args...)
	text, err := os.ReadFile(s.Cnf)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(c.try(t.Context(), string(text))).To(BeEmpty())
	for option, says := range map[string]string{
		"no_such_option = 1": "no_such_option", "max_conn = 50": "max_conn", "sql_mode = NONSENSE": "NONSENSE",
		"innodb_flush_method = nonsense": "nonsense", "character_set_server = nonsense": "nonsense", "plugin_load_add = nonsense": "nonsense",
	} {
		g.Expect(c.try(t.Context(), string(text)+option+"\n")).To(ContainSubstring(says), option)
	}
	g.Expect(os.ReadDir(c.Paths.Run)).To(BeEmpty())

	untouched := t.TempDir()
	paths := "datadir = " + untouched + "\nlog_bin = " + untouched + "/binlog\nlog_bin_index = " + untouched + "/binlog.index\n"
	g.Expect(c.try(t.Context(), string(text)+paths)).To(BeEmpty())
	g.Expect(os.ReadDir(untouched)).To(BeEmpty())
}
