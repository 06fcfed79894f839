package config_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestAReplicaWith1GiAppliesARowOf40MiB(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "the memory of its applier")
	const limit, mib = 1 << 30, 1 << 20
	g, source := NewWithT(t), mysqltest.Start(t, "c-1", mysqltest.Options{})
	g.Expect(source.SQL.OpenWrites(t.Context())).To(Succeed())

	replica := mysqltest.New(t, "c-2", mysqltest.Options{PKI: source.PKI})
	replica.FromTemplate(t)
	file, err := mycnf.Render(mycnf.Input{
		Server: mysqltest.Flavor(t), InstanceName: replica.Name, ServerID: 2, ReportHost: "127.0.0.1", Port: uint16(replica.Port),
		DataDir: replica.Layout.Data, BinlogDir: replica.Layout.Binlog, SocketPath: replica.Socket, PidFile: replica.Dir + "/pid", TmpDir: replica.Dir,
		TLS:              mycnf.TLS{CA: replica.PKI.CA, Cert: replica.TLS.Cert, Key: replica.TLS.Key},
		SemiSync:         mycnf.SemiSync{Enabled: true, TimeoutMillis: 3600_000, WaitForReplicaCount: 1},
		MemoryLimitBytes: limit, Tuning: mycnf.Tuning{V1: true, V2: true, V3: true},
	})
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(os.WriteFile(replica.Cnf, []byte(file), 0o600)).To(Succeed())
	command := replica.Command()
	command.Args = append(command.Args, mycnf.MemoryArgs(mysqltest.Dialect(t), file, limit)...)
	command.Env = slices.Concat(os.Environ(), mycnf.AllocatorVariables(limit))
	command.Output = func(string) {}
	process, err := replica.Reaper.Start(command)
	g.Expect(err).NotTo(HaveOccurred())
	defer func() { _ = process.Kill(); <-process.Gone() }()
	g.Eventually(replica.SQL.Ping, "2m", "100ms").WithContext(t.Context()).Should(Succeed())
	g.Expect(replica.Follow(t.Context(), source.Source(source.PKI.Issue(t, "cnmsql-replication")))).To(Succeed())

	source.Exec(t, "CREATE DATABASE a", "CREATE TABLE a.t (id SERIAL, b LONGBLOB)")
	source.Exec(t, slices.Repeat([]string{"INSERT INTO a.t (b) WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 1000) " +
		"SELECT REPEAT('x', 1000) FROM c"}, 70)...)
	source.Exec(t, fmt.Sprintf("INSERT INTO a.t (b) VALUES (REPEAT('y', %d))", 40*mib))
	g.Expect(replica.Query(t, "SELECT WAIT_FOR_EXECUTED_GTID_SET('"+source.Query(t, "SELECT @@gtid_executed")+"', 300)")).To(Equal("0"))

	pid, err := os.ReadFile(replica.Dir + "/pid")
	g.Expect(err).NotTo(HaveOccurred())
	status, err := os.ReadFile("/proc/" + strings.TrimSpace(string(pid)) + "/status")
	g.Expect(err).NotTo(HaveOccurred())
	inMiB := func(field string) int {
		kib, _ := strconv.Atoi(string(regexp.MustCompile(field + `:\s*(\d+)`).FindSubmatch(status)[1]))
		return kib / 1024
	}
	t.Logf("peak RSS %d MiB, now %d MiB", inMiB("VmHWM"), inMiB("VmRSS"))
	// The manager, its watchdog and the archiver share the container.
	g.Expect(inMiB("VmHWM")).To(BeNumerically("<", limit/mib-80), "the replica's peak RSS in MiB")
}
