package labtest

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// LedgerTable is the table that the application of these tests writes to.
const LedgerTable = "ledger"

// StartWriter starts an application on a Ready Cluster. It stops at the end of the test at the latest.
func StartWriter(t *testing.T, e *framework.Environment, key client.ObjectKey, table string) (*framework.Database, *framework.Writer) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	Must(t, err)
	w, err := db.StartWriter(t.Context(), table)
	Must(t, err)
	t.Cleanup(w.Stop)
	return db, w
}

// StartWriterOn starts an application that logs in as app, and writes to whichever host is writable. The first must be.
func StartWriterOn(t *testing.T, e *framework.Environment, namespace, password string, hosts ...string) (*framework.Database, *framework.Writer) {
	t.Helper()
	db := e.PlainDatabase(namespace, "app", "app", password)
	w, err := db.StartWriterOn(t.Context(), LedgerTable, hosts...)
	Must(t, err)
	t.Cleanup(w.Stop)
	return db, w
}

// WriteMore waits for 20 more acknowledged writes.
func WriteMore(t *testing.T, w *framework.Writer) {
	t.Helper()
	gomega.NewWithT(t).Eventually(w.Ledger.Count, "2m", "50ms").Should(gomega.BeNumerically(">=", w.Ledger.Count()+20), "acknowledged writes")
}

// RecoveredKeys are the ids of a table in a recovered Cluster.
func RecoveredKeys(t *testing.T, e *framework.Environment, key client.ObjectKey, table string) (keys []int64) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	Must(t, err)
	rw, err := db.Service("rw")
	Must(t, err)
	defer rw.Close()
	gomega.NewWithT(t).Eventually(func() (err error) {
		keys, err = framework.Keys(t.Context(), rw, table)
		return err
	}, "60s", "200ms").Should(gomega.Succeed())
	return keys
}

// MatchesLedger requires every acknowledged write among the keys, and no key that was never written.
func MatchesLedger(t *testing.T, w *framework.Writer, keys []int64) {
	t.Helper()
	g := gomega.NewWithT(t)
	g.Expect(w.Ledger.Missing(keys)).To(gomega.BeEmpty(), "acknowledged writes that are missing, of %d", w.Ledger.Count())
	g.Expect(w.Ledger.Invented(keys)).To(gomega.BeEmpty(), "rows that were never written")
	t.Logf("all %d acknowledged writes were recovered", w.Ledger.Count())
}

// ExpectTurns waits until the last of the hosts takes writes, and requires that only one was writable at a time.
func ExpectTurns(t *testing.T, w *framework.Writer, hosts ...string) {
	t.Helper()
	g := gomega.NewWithT(t)
	g.Eventually(w.Turns, ReplicaWithin, "50ms").Should(gomega.WithTransform(func(s []string) int { return len(s) }, gomega.BeNumerically(">=", len(hosts))),
		func() string { return fmt.Sprint(w.Ledger.Errors()) })
	WriteMore(t, w)
	g.Expect(w.Turns()).To(gomega.Equal(hosts), "the hosts that acknowledged writes, in order")
}

// ExpectNothingLost stops an application, and requires its acknowledged writes and equal checksums on all hosts.
func ExpectNothingLost(t *testing.T, db *framework.Database, w *framework.Writer, hosts ...string) {
	t.Helper()
	w.Stop()
	for _, host := range hosts {
		missing, invented, err := w.Verdict(t.Context(), db, host, ReplicaWithin)
		Must(t, err)
		if len(missing) > 0 || len(invented) > 0 {
			t.Errorf("%s lacks %d of %d acknowledged writes; never written: %v", host, len(missing), w.Ledger.Count(), invented)
		}
	}
	ExpectEqual(t, db, LedgerTable, "id, written", hosts...)
	t.Logf("checked %d acknowledged writes on %v", w.Ledger.Count(), hosts)
}

// ExpectEqual waits until some columns of a table have the same checksum on all hosts.
func ExpectEqual(t *testing.T, db *framework.Database, table, columns string, hosts ...string) {
	t.Helper()
	query := "SELECT CONCAT(COUNT(*), ' rows, checksum ', SUM(CRC32(CONCAT_WS('#', " + columns + ")))) FROM " + table
	Must(t, framework.Await(t.Context(), "equal checksums of "+table, ReplicaWithin, func(ctx context.Context) (bool, string, error) {
		sums := make([]string, len(hosts))
		for n, host := range hosts {
			if err := QueryRow(ctx, db, host, query, &sums[n]); err != nil {
				return false, "", fmt.Errorf("%s: %w", host, err)
			}
		}
		seen := fmt.Sprintf("%q on %v", sums, hosts)
		return len(slices.Compact(sums)) == 1, seen, nil
	}))
}
