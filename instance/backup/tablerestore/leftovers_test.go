package tablerestore

import (
	"context"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/protocol"
)

// stopAfter runs a restore until a write matches, and reports whether one did.
func (w *world) stopAfter(t *testing.T, job protocol.RestoreJob, matches func(statement string) bool) bool {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	r := w.restorer(t, job)
	r.afterWrite = func(statement string) {
		if matches(statement) {
			stop()
		}
	}
	if _, err := r.run(ctx); ctx.Err() == nil {
		check(t, err)
	}
	return ctx.Err() != nil
}

func triggerUnderTwoNamesFiresOnce(t *testing.T, w *world) {
	t.Helper()
	g, job := NewWithT(t), w.job(t, protocol.RestoreJob{Tables: tables("orders", "items"), Replace: true})
	g.Expect(w.stopAfter(t, job, func(s string) bool { return strings.HasPrefix(s, "RENAME TABLE `app`.`_cnmsql_old_") })).To(BeTrue())
	// This account cannot see the triggers.
	w.live.do(t, "CREATE USER clerk IDENTIFIED BY 'Aa1-secret'", "GRANT INSERT ON app.orders TO clerk")
	clerk := w.live.Client(t, "clerk", "Aa1-secret")
	_, err := clerk.ExecContext(t.Context(), "INSERT INTO app.orders VALUES (3, 1, 4)")
	check(t, err)
	// The new primary has the first statement of the renaming, but not the second.
	w.live.do(t, "CREATE TRIGGER app.second BEFORE INSERT ON app.orders FOR EACH ROW SET NEW.total = NEW.total * 10")
	_, err = clerk.ExecContext(t.Context(), "INSERT INTO app.orders VALUES (4, 1, 4)")
	check(t, err)
	_, err = w.restorer(t, job).run(t.Context())
	check(t, err)
	w.live.do(t, "INSERT INTO app.orders VALUES (5, 1, 4)", "DROP USER clerk")
	g.Expect(w.live.get(t, "SELECT total FROM app.orders WHERE id > 2")).To(Equal("50, 50, 50"))
}

func replaceAcceptsAnyTriggerBody(t *testing.T, w *world) {
	t.Helper()
	data := []string{
		"CREATE DATABASE app", "USE app", "CREATE TABLE t (n int)",
		"CREATE TRIGGER `é` BEFORE INSERT ON t FOR EACH ROW l: BEGIN DECLARE d int DEFAULT 1; SET NEW.n = NEW.n + d; LEAVE l; END l",
		"CREATE TRIGGER b BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n * 2 -- doubles",
		"CREATE TRIGGER c BEFORE INSERT ON t FOR EACH ROW /*!50003 SET NEW.n = NEW.n + 3 */;",
		"CREATE TRIGGER d BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 10; -- the end",
	}
	w.backup.reset(t, data...)
	w.live.reset(t, data...)
	result := w.restore(t, protocol.RestoreJob{Tables: tables("t"), Replace: true})
	w.live.do(t, "INSERT INTO app.t VALUES (1)")
	NewWithT(t).Expect([]string{w.live.get(t, "SELECT n FROM app.t"), result.Warning}).To(Equal([]string{"17", ""}))
}

func failedRestoreKeepsWhatAClientCreated(t *testing.T, w *world) {
	t.Helper()
	g, job := NewWithT(t), w.job(t, protocol.RestoreJob{Tables: tables("orders"), Into: "copy"})
	g.Expect(w.stopAfter(t, job, func(s string) bool { return strings.HasPrefix(s, "creating trigger") })).To(BeTrue())
	w.live.do(t, "CREATE TABLE copy.own (id int)")
	job.CleanUp = true
	_, err := w.restorer(t, job).run(t.Context())
	check(t, err)
	g.Expect(w.live.get(t, "SHOW TABLES FROM copy")).To(Equal("own"))
}

func recoveryToAnyWriteCleansUp(t *testing.T, w *world) {
	t.Helper()
	g, changed := NewWithT(t), append(slices.Clone(shop), "UPDATE orders SET total = 7", "CREATE DATABASE other")
	w.backup.do(t, "CREATE DATABASE other", "CREATE TABLE other.t AS SELECT 1 AS n")
	job := w.job(t, protocol.RestoreJob{Tables: tables("orders", "items"), Databases: []string{"other"}, Replace: true})
	w.live.reset(t, changed...)
	want := map[bool]string{false: w.live.state(t)}
	w.stopAfter(t, job, func(string) bool { return false })
	want[true] = w.live.state(t)
	for n, stopped := 1, true; stopped; n++ {
		w.live.reset(t, changed...)
		left, published, last := n, false, ""
		stopped = w.stopAfter(t, job, func(s string) bool {
			left, published, last = left-1, published || strings.HasPrefix(s, "RENAME") && strings.Contains(s, "published_"), s
			return left == 0
		})
		_, err := CleanUpInherited(t.Context(), w.live.db)
		g.Expect(err).NotTo(HaveOccurred(), last)
		g.Expect(w.live.state(t)).To(Equal(want[published]), last)
	}
}
