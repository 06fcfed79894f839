package v1alpha1

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Profile names a set of settings. Its meaning never changes once it is released.
// +kubebuilder:validation:Enum=production
type Profile string

// ProfileProduction gives lossless failover, automatic repairs and, with a store, point-in-time recovery.
const ProfileProduction Profile = "production"

func (c *Cluster) expandProfile() {
	s := &c.Spec
	if s.Profile != ProfileProduction {
		return
	}
	s.MySQL.LoadTimeZones = new(true)
	orDefault(&s.PasswordGracePeriod, &metav1.Duration{Duration: 15 * time.Minute})
	c.productionPods()
	// Two instances keep the default semi-sync, because blocking commits would stop writes whenever one restarts.
	redundant := s.Instances >= 3
	if c.UsesLease() && (redundant || s.MinSyncReplicas > 0) {
		s.productionSemiSync()
	}
	if redundant {
		s.productionRepairs()
	}
	if b := s.Backup; b != nil && b.IsSet() {
		orDefault(&b.RetentionPolicy, "30d")
		orDefault(&b.ContinuousArchiving, &ContinuousArchiving{Enabled: new(true)})
		orDefault(&b.Verification, &BackupVerification{Schedule: weeklySchedule(c)})
	}
}

// productionPods ignores the number of instances, so that scaling restarts none.
func (c *Cluster) productionPods() {
	s := &c.Spec
	limit, limited := s.Resources.Limits[corev1.ResourceMemory]
	if _, requested := s.Resources.Requests[corev1.ResourceMemory]; limited && !requested {
		if s.Resources.Requests == nil {
			s.Resources.Requests = corev1.ResourceList{}
		}
		s.Resources.Requests[corev1.ResourceMemory] = limit
	}
	orDefault(&s.Affinity.PodAntiAffinityType, AntiAffinityRequired)
	if len(s.TopologySpreadConstraints) == 0 {
		s.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
			MaxSkew: 1, TopologyKey: corev1.LabelTopologyZone, WhenUnsatisfiable: corev1.ScheduleAnyway,
			LabelSelector: &metav1.LabelSelector{MatchLabels: c.Selector()},
		}}
	}
}

func (s *ClusterSpec) productionSemiSync() {
	orDefault(&s.MinSyncReplicas, 1)
	orDefault(&s.MySQL.SemiSync, &SemiSyncConfiguration{})
	s.MySQL.SemiSync.Enabled = new(true)
	orDefault(&s.MySQL.SemiSync.DataDurability, DurabilityRequired)
	orDefault(&s.MySQL.SemiSync.RelayLogFlush, FlushBackground)
	// On MariaDB the profile accepts any timeoutMillis, so it leaves the method to the default.
	if s.Flavor != FlavorMariaDB {
		orDefault(&block(&s.FailoverPolicy).Fencing, FencingAcknowledgements)
	}
}

// productionRepairs keeps an explicit empty list, which turns them off.
func (s *ClusterSpec) productionRepairs() {
	orDefault(&s.FailoverPolicy, &FailoverPolicy{})
	if s.FailoverPolicy.AutoReinit != nil {
		return
	}
	after := func(minutes time.Duration) *metav1.Duration { return &metav1.Duration{Duration: minutes * time.Minute} }
	s.FailoverPolicy.AutoReinit = []AutoReinitRule{
		{Cause: ReinitDiverged, After: after(1)},
		{Cause: ReinitBinlogsPurged, After: after(1)},
		{Cause: ReinitDamaged, After: after(5)},
		{Cause: ReinitNodeDeleted, After: after(5)},
	}
}
