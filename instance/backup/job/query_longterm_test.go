package job

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
)

func TestTheCatalogHasTheLongTermBackupsFromBeforeARecovery(t *testing.T) {
	_, d, r := recoveredFrom(t, protocol.Destination{Store: protocol.Store{Directory: t.TempDir()}, Cluster: "shop"}, "first", "")
	for n, id := range []string{"yearly", "ordinary"} {
		_, err := r.PutManifest(t.Context(), format.Manifest{ID: id, Method: format.MethodClone, ConsistentAt: time.Unix(int64(n), 0)})
		must(t, err)
	}
	_, err := r.Prune(t.Context(), protocol.PruneJob{Retention: time.Hour, LongTerm: map[protocol.Tier]int{protocol.TierYearly: 1}}, time.Now())
	must(t, err)
	_, d, _ = recoveredFrom(t, d, "second", "")
	dir, _, _ := recoveredFrom(t, d, "third", "")
	NewWithT(t).Expect(ask(t, dir, protocol.Query{Catalog: &protocol.CatalogQuery{}})).To(HaveField("Catalog.Others", ConsistOf(And(
		HaveField("ArchiveID", "first"), HaveField("Backups", ConsistOf(And(HaveField("ID", "yearly"), HaveField("Unusable", BeNil())))),
	))))
}
