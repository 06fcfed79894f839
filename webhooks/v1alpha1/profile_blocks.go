package v1alpha1

import (
	"encoding/json"

	api "cnmsql.co/operator/api/v1alpha1"
)

// completeProfileBlocks keeps archiving and the weekly verification on when a manifest sets another field of their
// blocks. The profile fills those two only as a whole, and all other blocks field by field.
//
// A stored block that is off stays off. raw shows an explicit false or "", which c does not.
func completeProfileBlocks(raw []byte, c, stored *api.Cluster) {
	var cluster object
	if c.Spec.Profile != api.ProfileProduction || !c.BackupStore().IsSet() || json.Unmarshal(raw, &cluster) != nil {
		return
	}
	omits := func(block, key string) bool { return child(cluster, "spec", "backup", block)[key] == nil }
	b, was := c.Spec.Backup, &api.BackupConfiguration{}
	if stored != nil && stored.Spec.Backup != nil {
		was = stored.Spec.Backup
	}
	wasOff := was.ContinuousArchiving != nil && !was.ContinuousArchiving.Enabled
	if b.ContinuousArchiving != nil && omits("continuousArchiving", "enabled") && !wasOff {
		b.ContinuousArchiving.Enabled = true
	}
	wasUnscheduled := was.Verifies() && was.Verification.Schedule == ""
	if b.Verifies() && omits("verification", "schedule") && !wasUnscheduled {
		bare := c.DeepCopy()
		bare.Spec.Backup.Verification = nil
		b.Verification.Schedule = bare.WithImplied().Spec.Backup.Verification.Schedule
	}
}
