package v1alpha1

import (
	"encoding/json"

	api "cnmsql.co/operator/api/v1alpha1"
)

// keepArchiving writes continuousArchiving.enabled if a change would otherwise end archiving until the next restart, as
// the removal of the profile does under managers that do not know that a store implies it.
func keepArchiving(c, stored *api.Cluster) {
	if stored == nil || !stored.ManagersOutdated() || !stored.ArchivingRequested() {
		return
	}
	next := &api.Cluster{Spec: c.Spec, Status: stored.Status}
	if !next.ArchivingAwaitsRestart() {
		return
	}
	if c.Spec.Backup.ContinuousArchiving == nil {
		c.Spec.Backup.ContinuousArchiving = &api.ContinuousArchiving{}
	}
	c.Spec.Backup.ContinuousArchiving.Enabled = new(true)
}

// completeVerification keeps the profile's weekly verification when a manifest sets another field of its block. The
// profile fills that block only as a whole.
//
// A stored block that is off stays off. raw shows an explicit "", which c does not.
func completeVerification(raw []byte, c, stored *api.Cluster) {
	var cluster object
	if c.Spec.Profile != api.ProfileProduction || !c.BackupStore().IsSet() || json.Unmarshal(raw, &cluster) != nil {
		return
	}
	b, was := c.Spec.Backup, &api.BackupConfiguration{}
	if stored != nil && stored.Spec.Backup != nil {
		was = stored.Spec.Backup
	}
	wasUnscheduled := was.Verifies() && was.Verification.Schedule == ""
	if b.Verifies() && child(cluster, "spec", "backup", "verification")["schedule"] == nil && !wasUnscheduled {
		bare := c.DeepCopy()
		bare.Spec.Backup.Verification = nil
		b.Verification.Schedule = bare.Resolved().Spec.Backup.Verification.Schedule
	}
}
