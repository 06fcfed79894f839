package v1alpha1

import (
	"fmt"
	"hash/crc32"
)

// Verifies reports whether spec.backup.verification is set and not turned off. b may be nil.
func (b *BackupConfiguration) Verifies() bool {
	return b != nil && b.Verification != nil && (b.Verification.Enabled == nil || *b.Verification.Enabled)
}

// defaultVerification gives a new Cluster with a store a weekly verification. before is nil for a new Cluster.
//
// The default survives a manifest that omits it, and goes with the store. A verification that the user wrote is never
// changed or put back.
func defaultVerification(c, before *Cluster) {
	b := c.Spec.Backup
	switch {
	case b == nil, before != nil && !hasDefaultVerification(before):
	case b.IsSet() && b.Verification == nil:
		b.Verification = &BackupVerification{Schedule: weeklySchedule(c)}
	case !b.IsSet() && hasDefaultVerification(c):
		b.Verification = nil
	}
}

func hasDefaultVerification(c *Cluster) bool {
	if c.Spec.Backup == nil || c.Spec.Backup.Verification == nil {
		return false
	}
	v := c.Spec.Backup.Verification
	return v.Enabled == nil && len(v.SQL) == 0 && v.Schedule == weeklySchedule(c)
}

// weeklySchedule is a minute of Sunday that depends on the Cluster's name, so that Clusters do not all restore at once.
func weeklySchedule(c *Cluster) string {
	minute := crc32.ChecksumIEEE([]byte(c.Namespace+"/"+c.Name)) % (24 * 60)
	return fmt.Sprintf("0 %d %d * * SUN", minute%60, minute/60)
}
