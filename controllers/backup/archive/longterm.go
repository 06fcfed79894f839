package archive

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// longTermPolicy is nil without longTermRetention.
func longTermPolicy(c *api.Cluster) map[protocol.Tier]int {
	l := c.Spec.Backup.LongTermRetention
	if l == nil {
		return nil
	}
	policy := map[protocol.Tier]int{}
	for tier, count := range map[protocol.Tier]*int32{protocol.TierWeekly: l.Weekly, protocol.TierMonthly: l.Monthly, protocol.TierYearly: l.Yearly} {
		if count != nil {
			policy[tier] = int(*count)
		}
	}
	return policy
}

// recordLongTerm writes status.keptAs of the archive's Backups.
func (p *pass) recordLongTerm(ctx context.Context, kept *protocol.LongTermBackups) error {
	for _, shared := range p.stored(func(b *api.Backup) bool { return !slices.Equal(b.Status.KeptAs, kept.Of(b.Status.BackupID)) }) {
		b := shared.DeepCopy()
		b.Status.KeptAs = kept.Of(b.Status.BackupID)
		if err := p.Client.Status().Patch(ctx, b, client.MergeFrom(shared), client.FieldOwner(Manager)); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("writing the status of Backup %s: %w", b.Name, err)
		}
	}
	return nil
}

// longTermRemark continues the message of a verification that passed.
func longTermRemark(r *protocol.VerifyResult) string {
	switch {
	case r.LongTermID == "":
		return ""
	case r.LongTermRestored:
		return "; also restored long-term backup " + r.LongTermID
	}
	return "; the files of long-term backup " + r.LongTermID + " are intact, but it was not started, because it needs another server version"
}
