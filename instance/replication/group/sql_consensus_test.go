package group_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAJoinerThatDiesBlocksAGroupOfOne(t *testing.T) {
	mysqltest.Extended(t)
	is := gomega.NewWithT(t)
	g := &realGroup{options: mysqltest.NewGroup(t), names: map[uint16]string{}}
	g.password.Store(&mysqltest.Accounts.Replication.Password)
	a, b := g.start(t, "a"), g.start(t, "b")
	defer a.Supervisor.Kill() // Its shutdown would wait for the group.
	must(t, a.sql.Bootstrap(t.Context()))
	a.await(t, "writable", (*protocol.MySQL).Writable)
	a.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (i INT PRIMARY KEY AUTO_INCREMENT)", "SET GLOBAL log_error_verbosity = 3")
	majority := func() bool { return a.read(t).Group.HasMajority() }

	before := a.read(t).Executed
	writer, lock := a.session(t, "BEGIN", insert), a.session(t, "FLUSH TABLES WITH READ LOCK")
	committed := make(chan error, 2)
	write := func(statement string) { _, err := writer.ExecContext(t.Context(), statement); committed <- err }
	go write("COMMIT")
	is.Consistently(majority, "14s", "250ms").Should(gomega.BeTrue(), "a commit that waits for a lock")
	_, err := lock.ExecContext(t.Context(), "UNLOCK TABLES")
	must(t, err)
	must(t, <-committed)
	is.Expect(a.read(t).Executed.Minus(before).Count()).To(gomega.BeEquivalentTo(1), "test messages write nothing")

	go func() { _ = b.sql.Join(t.Context(), []string{a.Address()}) }()
	is.Eventually(func() string {
		return a.Query(t, "SELECT COUNT(*) FROM performance_schema.error_log WHERE DATA LIKE '%Adding new node%'")
	}, timeout, "5ms").ShouldNot(gomega.Equal("0"))
	b.Supervisor.Kill()
	is.Consistently(majority, "1s", "250ms").Should(gomega.BeTrue(), "every join delays the group for a moment")
	go write(insert)
	is.Eventually(majority, "30s", "250ms").Should(gomega.BeFalse())
	is.Expect(a.read(t).Group.Members).To(gomega.HaveLen(1), "the joiner died before its view")
	is.Expect(committed).NotTo(gomega.Receive())
}
