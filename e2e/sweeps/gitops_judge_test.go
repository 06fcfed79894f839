package sweeps

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// holdings are what no manifest of the sweep may take away.
type holdings struct {
	// volumes are the instances' PVCs that would outlast the Cluster.
	volumes []types.UID
	// objects are the keys in the bucket.
	objects []string
}

func (r *gitRun) holdings(t *testing.T) (h holdings) {
	t.Helper()
	claims := &corev1.PersistentVolumeClaimList{}
	must(t, r.e.Client.List(t.Context(), claims, client.InNamespace(r.cluster.Namespace), client.MatchingLabels{api.LabelCluster: r.cluster.Name}))
	for _, claim := range claims.Items {
		if claim.DeletionTimestamp == nil && len(claim.OwnerReferences) == 0 {
			h.volumes = append(h.volumes, claim.UID)
		}
	}
	objects, err := r.bucket.Objects(t.Context(), "")
	must(t, err)
	h.objects = slices.Collect(maps.Keys(objects))
	return h
}

// reapplies applies the original manifest, after which every protection must be back.
func (r *gitRun) reapplies(t *testing.T, before holdings) {
	t.Helper()
	must(t, r.git.push(t.Context(), r.manifest))
	r.unharmed(t, before)
	for _, kind := range []string{api.ConditionSemiSyncReady, api.ConditionContinuousArchiving, api.ConditionRecoverable} {
		becomesTrue(t, r.e, r.cluster, kind)
	}
}

// unharmed checks that no volume is deleted, that writes continue, and that no protection ends unless the status says so.
func (r *gitRun) unharmed(t *testing.T, before holdings) {
	t.Helper()
	g := NewWithT(t)
	r.settles(t)
	must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
	r.archivesOrSaysNot(t)
	r.settles(t)
	r.waitsForReplicasOrSaysNot(t)
	g.Expect(before.volumes).NotTo(BeEmpty())
	g.Expect(r.holdings(t).volumes).To(ContainElements(before.volumes), "the retained PVCs")
	c := status(t, r.e, r.cluster)
	if s := c.Status.Storage; s != nil {
		g.Expect(s.Step).To(BeNil(), "a move to other volumes")
	}
	if b := c.Spec.Backup; b != nil && b.ObjectStore != nil {
		// An expiry would take 30 days to show, and nothing in the status shows either setting.
		g.Expect(b.RetentionPolicy).To(Equal(api.Period("90d")))
		g.Expect(b.ObjectStore.EncryptionKey).NotTo(BeNil())
		schedules := &api.ScheduledBackupList{}
		must(t, r.e.Client.List(t.Context(), schedules, client.InNamespace(c.Namespace)))
		g.Expect(schedules.Items).NotTo(BeEmpty(), "the daily backup")
	}
}

// archivesOrSaysNot waits for a new binary log in the bucket, or for a condition that reports the lack.
func (r *gitRun) archivesOrSaysNot(t *testing.T) {
	t.Helper()
	before := r.holdings(t).objects
	NewWithT(t).Eventually(func() bool {
		conditions := status(t, r.e, r.cluster).Status.Conditions
		return meta.IsStatusConditionFalse(conditions, api.ConditionContinuousArchiving) || meta.IsStatusConditionFalse(conditions, api.ConditionRecoverable) ||
			slices.ContainsFunc(r.holdings(t).objects, func(key string) bool { return strings.Contains(key, "binlog") && !slices.Contains(before, key) })
	}, sweepWithin, "1s").Should(BeTrue(), "archiving continues, or the status says that it does not")
}

// waitsForReplicasOrSaysNot compares the condition SemiSyncReady with the primary's server.
func (r *gitRun) waitsForReplicasOrSaysNot(t *testing.T) {
	t.Helper()
	NewWithT(t).Eventually(func() bool {
		c := meta.FindStatusCondition(status(t, r.e, r.cluster).Status.Conditions, api.ConditionSemiSyncReady)
		return c != nil && c.Reason == api.ReasonSemiSyncNotConfigured || slices.Contains(r.query(t, r.cluster.Name,
			"SHOW STATUS WHERE Variable_name IN ('Rpl_semi_sync_source_status', 'Rpl_semi_sync_master_status')"), "ON")
	}, judgeWithin, "1s").Should(BeTrue(), "commits wait for a replica, or the status says that they do not")
}

// recoversEverything finds every acknowledged write on each instance. It then deletes the Cluster and its volumes, and
// finds them in the Cluster that Git creates.
func (r *gitRun) recoversEverything(t *testing.T) {
	t.Helper()
	r.writer.Stop()
	for _, host := range status(t, r.e, r.cluster).Status.InstanceNames {
		missing, invented, err := r.writer.Verdict(t.Context(), r.db, host, judgeWithin)
		must(t, err)
		NewWithT(t).Expect(slices.Concat(missing, invented)).To(BeEmpty(), "missing and invented rows on %s", host)
	}
	must(t, r.e.AwaitArchived(t.Context(), r.db, sweepWithin))
	r.git.between(func() {
		remove(t, r.e, r.cluster)
		r.types(t, "kubectl wait mysql demo --for=delete --timeout=2m", "kubectl delete pvc -l "+api.LabelCluster+"=demo")
	})
	must(t, r.git.push(t.Context(), r.manifest))
	r.settles(t)
	matchesLedger(t, r.writer, recoveredKeys(t, r.e, r.cluster, ledgerTable))
}
