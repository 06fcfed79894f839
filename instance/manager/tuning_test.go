package manager

import (
	"database/sql"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// tunedOptions returns the lines of my.cnf that spec.mysql.tuning has added.
func (m *member) tunedOptions() map[string]string {
	m.c.t.Helper()
	text, err := os.ReadFile(m.configuration.Configurer.File())
	m.c.must(err)
	_, section, _ := strings.Cut(string(text), "spec.mysql.tuning")
	section, _, _ = strings.Cut(section, "\n\n")
	options := map[string]string{}
	for line := range strings.SplitSeq(section, "\n") {
		if key, value, found := strings.Cut(line, " = "); found {
			options[key] = value
		}
	}
	return options
}

func TestEveryTunedOptionIsInEffect(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.MySQL.Tuning, o.Spec.MySQL.Parameters = api.TuningV2, maps.Clone(o.Spec.MySQL.Parameters)
		o.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("5")}
		delete(o.Spec.MySQL.Parameters, "loose_innodb_redo_log_capacity")
		delete(o.Spec.MySQL.Parameters, "innodb_log_file_size")
		o.Spec.MySQL.Parameters["innodb_buffer_pool_size"] = "1G"
	})
	one := c.bootstrap()
	own, options := mysqltest.Flavor(t).Tunables(), one.tunedOptions()
	g.Expect(options).To(And(HaveKeyWithValue(own.Workers, "20"), HaveKey(own.Redo), HaveKey("innodb_io_capacity")))
	if own.LegacyDefaults {
		g.Expect(options).To(And(HaveKey("innodb_flush_method"), HaveKey("binlog_transaction_dependency_tracking")))
	}
	two := c.addReplica()
	// A clone measures its volume with the data on it, so that its redo log does not take the space that the data needs.
	var volume mycnf.Volume
	stored, err := os.ReadFile(filepath.Join(two.Paths.Run, "volume.json"))
	c.must(errors.Join(err, json.Unmarshal(stored, &volume)))
	g.Expect(volume.Redo).To(BeNumerically(">", 0), "measured on an empty volume")
	g.Expect(two.tunedOptions()).To(Equal(options))
	g.Expect(two.reporter.Fresh(t.Context()).Server.Outdated()).To(BeFalse())
	for _, m := range []*member{one, two} {
		for name, want := range m.tunedOptions() {
			g.Expect(m.variable(name)).To(Equal(want), name)
		}
	}

	// A killed server loads the periodic dump, which is no change of its settings.
	dump := filepath.Join(one.configuration.Configurer.Layout().Data, flavor.BufferPoolFile)
	g.Expect(os.RemoveAll(dump)).To(Succeed())
	g.Expect(one.ask(flavor.BufferPoolDumpWanted)).To(Equal("1"))
	g.Eventually(func() (string, error) {
		return dump, one.configuration.Configurer.Reloader.Set(t.Context(), flavor.DumpBufferPool, "innodb_buffer_pool_dump_now")
	}, time.Minute, 100*time.Millisecond).Should(BeARegularFile())
	one.configuration.Settings.Refresh()
	g.Eventually(one.configuration.Settings.Report, time.Minute).Should(And(Not(BeNil()), HaveField("Deviations", BeEmpty())))
	one.supervisor.Kill()
	r := one.await("restarted", time.Minute, func(r protocol.Report) bool {
		return r.Server.Restarts == 1 && r.MySQL != nil && r.BufferPoolLoad == nil && r.Server.WantedConfigHash != ""
	})
	g.Expect(r.Server.Outdated()).To(BeFalse())
	g.Eventually(one.ask, time.Minute).WithArguments(flavor.BufferPoolLoadStatus).Should(ContainSubstring("load completed"))
}

// ask returns the last column of a query's last row.
func (m *member) ask(query string) (value string, err error) {
	err = m.server.Ask(m.c.t.Context(), query, func(_ []string, values []sql.RawBytes) { value = string(values[len(values)-1]) })
	return value, err
}
