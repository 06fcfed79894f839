package reload_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func watch(t *testing.T, s *mysqltest.Server) (*reload.DriftWatcher, *WithT) {
	t.Helper()
	w := &reload.DriftWatcher{Server: s.Supervisor.Watch, Read: s.SQL.Settings, OptionFile: s.Cnf, Dialect: mysqltest.Dialect(t), Interval: 50 * time.Millisecond, Log: mysqltest.Log(t, "settings")}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- w.Run(ctx) }()
	t.Cleanup(func() { stop(); <-done })
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.Eventually(w.Report).ShouldNot(BeNil())
	return w, g
}

func TestSettingsThatAreNotInEffectOrWillNotLastAreReported(t *testing.T) {
	mysqltest.OnlyMySQL(t, "SET PERSIST")
	s := mysqltest.Start(t, "a", mysqltest.Options{Parameters: map[string]string{
		"slow_query_log": "ON", "slow_query_log_file": "/nonexistent/slow.log", "max_allowed_packet": "5000000", "loose_no_such_option": "1",
		// These are in effect, though the server spells them differently.
		"general_log": "1", "general_log_file": "general.log", "long-query-time": "0.5", "sort_buffer_size": "1M", "sql_mode": "ANSI",
		"back_log": "0", "sync_binlog": "1", "gtid_mode": "ON", "log_slave_updates": "ON", "thread_cache_size": "8",
	}})
	w, g := watch(t, s)
	deviations := func() []protocol.Deviation { return w.Report().Deviations }
	atStart := []protocol.Deviation{
		{Variable: "max_allowed_packet", Kind: protocol.DeviationAdjusted, Expected: "5000000", Actual: "4999168"},
		{Variable: "no_such_option", Kind: protocol.DeviationIgnored},
		{Variable: "slow_query_log", Kind: protocol.DeviationAdjusted, Expected: "ON", Actual: "OFF"},
	}
	g.Expect(deviations()).To(Equal(atStart))
	g.Expect(filepath.Join(s.Layout.Data, "general.log")).To(BeARegularFile())

	// What the manager sets, and what a session sets for itself, is no deviation.
	g.Expect(s.SQL.TuneSemiSync(t.Context(), time.Minute, true)).To(Succeed())
	s.Exec(t, "SET GLOBAL super_read_only = OFF", "SET SESSION join_buffer_size = 1024", "CREATE DATABASE d",
		"SET GLOBAL thread_cache_size = 9", "SET PERSIST max_connect_errors = 7", "SET PERSIST_ONLY innodb_read_io_threads = 3",
		"SET GLOBAL init_connect = 'SET @password = ''secret'''")
	g.Eventually(deviations).Should(ConsistOf(append([]protocol.Deviation{
		{Variable: "thread_cache_size", Kind: protocol.DeviationChanged, Expected: "8", Actual: "9"},
		{Variable: "max_connect_errors", Kind: protocol.DeviationChanged, Expected: "100", Actual: "7"},
		{Variable: "innodb_read_io_threads", Kind: protocol.DeviationPersisted},
		{Variable: "init_connect", Kind: protocol.DeviationChanged},
	}, atStart...)))

	s.Exec(t, "SET GLOBAL thread_cache_size = 8, max_connect_errors = DEFAULT, init_connect = ''", "RESET PERSIST")
	g.Eventually(deviations).Should(Equal(atStart), "the remedies clear the report")

	// The advised path works, and a restart starts a new baseline.
	g.Expect(s.Supervisor.Stop(t.Context())).To(Succeed())
	g.Eventually(w.Report).Should(BeNil())
	text, err := os.ReadFile(s.Cnf)
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(os.WriteFile(s.Cnf, []byte(strings.ReplaceAll(string(text), "/nonexistent", s.Dir)), 0o600)).To(Succeed())
	s.Run(t)
	g.Eventually(w.Report).Should(HaveField("Deviations", atStart[:2]))
}

func TestSettingsOfMariaDBThatAreNotInEffectOrWillNotLastAreReported(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "settings without the account that changed them")
	s := mysqltest.Start(t, "a", mysqltest.Options{Parameters: map[string]string{
		"max_allowed_packet": "5000000", "loose_innodb_redo_log_capacity": "32M", "long-query-time": "0.5", "thread_cache_size": "8",
		"gtid_strict_mode": "ON",
	}})
	w, g := watch(t, s)
	deviations := func() []protocol.Deviation { return w.Report().Deviations }
	atStart := []protocol.Deviation{
		{Variable: "innodb_redo_log_capacity", Kind: protocol.DeviationIgnored},
		{Variable: "max_allowed_packet", Kind: protocol.DeviationAdjusted, Expected: "5000000", Actual: "4999168"},
	}
	g.Expect(deviations()).To(Equal(atStart))
	g.Expect(w.Report().Plugins).To(BeEmpty())

	g.Expect(s.SQL.TuneSemiSync(t.Context(), time.Minute, true)).To(Succeed())
	_, err := s.Control(t).ExecContext(t.Context(), "SET GLOBAL read_only = OFF, max_user_connections = 0, event_scheduler = ON")
	g.Expect(err).NotTo(HaveOccurred())
	s.Exec(t, "CREATE DATABASE d", "INSTALL SONAME 'auth_ed25519'", "SET GLOBAL thread_cache_size = 9", "SET GLOBAL gtid_strict_mode = OFF")
	g.Eventually(deviations).Should(ConsistOf(append([]protocol.Deviation{
		{Variable: "thread_cache_size", Kind: protocol.DeviationChanged, Expected: "8", Actual: "9"},
		{Variable: "gtid_strict_mode", Kind: protocol.DeviationChanged, Expected: "ON", Actual: "OFF"},
	}, atStart...)))
	g.Eventually(w.Report).Should(HaveField("Plugins", ConsistOf("auth_ed25519")))

	s.Exec(t, "SET GLOBAL thread_cache_size = 8, gtid_strict_mode = ON")
	g.Eventually(deviations).Should(Equal(atStart))
}

func TestAPluginInstalledByHandIsReported(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "the auth_socket library")
	s := mysqltest.Start(t, "a", mysqltest.Options{})
	w, g := watch(t, s)
	g.Expect(w.Report().Plugins).To(Equal([]string{"mysql_clone", "semisync_replica", "semisync_source"}))
	s.Exec(t, "SET GLOBAL super_read_only = OFF", "INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'")
	g.Eventually(w.Report).Should(HaveField("Plugins", ContainElement("auth_socket")))
}
