package v1alpha1

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestRemovingTheProfileKeepsArchivingUnderAnyManager(t *testing.T) {
	for _, version := range []int32{0, api.ProtocolSafeDefaults} {
		stored := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c-1", CurrentPrimaryGeneration: 1, ManagerProtocol: version}}
		stored.Spec.Profile = api.ProfileProduction
		stored.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "b"}}}
		c := stored.DeepCopy()
		c.Spec.Profile = ""
		keepArchiving(c, stored)
		if written := c.Spec.Backup.ContinuousArchiving != nil; !c.Archiving().Enabled || written != (version == 0) {
			t.Errorf("protocol %d: archives %t, field written %t; want archiving, written only for protocol 0", version, c.Archiving().Enabled, written)
		}
	}
}
