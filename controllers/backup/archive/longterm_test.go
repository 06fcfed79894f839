package archive

import (
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func withLongTerm(c *api.Cluster) {
	c.Spec.Backup.RetentionPolicy, c.Spec.Backup.LongTermRetention = "7d", &api.LongTermRetention{Weekly: new(int32(0)), Monthly: new(int32(2))}
}

func longTermRetention(w *world) {
	w.establish()
	for name, s := range map[string]api.BackupStatus{"full": {}, "monthly": {BaseBackupID: "full"}, "released": {KeptAs: []string{"monthly"}}} {
		b := w.addBackup(name, api.BackupCompleted, 900*time.Hour, api.ReclaimRetain)
		b.Status.BackupID, b.Status.BaseBackupID, b.Status.KeptAs = name, s.BaseBackupID, s.KeptAs
		w.Expect(w.Client.Status().Update(w.t.Context(), b)).To(Succeed())
	}
	b := w.addBackup("newest", api.BackupCompleted, time.Hour, api.ReclaimRetain)
	w.settle()
	_, task := w.job("prune")
	w.Expect(task.Prune.LongTerm).To(Equal(map[protocol.Tier]int{"weekly": 0, "monthly": 2}))
	w.finish("prune", protocol.JobResult{Prune: &protocol.PruneResult{
		KeptFrom: b.Status.ConsistentAt.Time, LongTerm: &protocol.LongTermBackups{protocol.TierMonthly: "monthly"},
	}})
	w.settle()
	w.Expect(w.backups()).To(ConsistOf("full", "monthly", "newest"))
	w.get("monthly", b)
	w.Expect(b.Status.KeptAs).To(ConsistOf("monthly"))

	for _, last := range []string{"", "monthly"} {
		w.edit(func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationVerifyBackup: "after " + last} })
		w.settle()
		_, task = w.job("verify")
		w.Expect(task.Verify.LastLongTerm).To(Equal(last))
		w.finish("verify", protocol.JobResult{Verify: &protocol.VerifyResult{LongTermID: "monthly"}})
		w.settle()
	}
}
