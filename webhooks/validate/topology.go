package validate

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
)

const maxInstances = 100

// clusterName checks that the name is valid for Services, and that every derived name fits its limit.
func clusterName(c *api.Cluster) field.ErrorList {
	path := field.NewPath("metadata", "name")
	var errs field.ErrorList
	for _, problem := range validation.IsDNS1035Label(c.Name) {
		errs = append(errs, field.Invalid(path, c.Name, problem+"; Services are named after the Cluster"))
	}
	if len(c.Name) > api.MaxClusterNameLength {
		errs = append(errs, field.Invalid(path, c.Name, fmt.Sprintf(
			"has %d characters: use at most %d, so that the names derived from it (Pods, Services, Secrets) fit into 63", len(c.Name), api.MaxClusterNameLength)))
	}
	return errs
}

func flavorAndMode(c *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	if flavors := []api.Flavor{api.FlavorMySQL, api.FlavorMariaDB}; !slices.Contains(flavors, c.Spec.Flavor) {
		errs = append(errs, field.NotSupported(spec.Child("flavor"), c.Spec.Flavor, flavors))
	}
	if modes := []api.ReplicationMode{api.ReplicationAsync, api.ReplicationGroup}; !slices.Contains(modes, c.Spec.Replication.Mode) {
		errs = append(errs, field.NotSupported(spec.Child("replication", "mode"), c.Spec.Replication.Mode, modes))
	}
	return errs
}

func instanceCount(c *api.Cluster) field.ErrorList {
	if n := c.Spec.Instances; n < 1 || n > maxInstances {
		return field.ErrorList{field.Invalid(spec.Child("instances"), n, fmt.Sprintf("use a number from 1 to %d", maxInstances))}
	}
	return nil
}

// primaryLease allows disabling the lease only for a single instance.
func primaryLease(c *api.Cluster) field.ErrorList {
	if c.UsesLease() && !c.LeaseEnabled() && c.Spec.Instances > 1 {
		return field.ErrorList{field.Invalid(spec.Child("enablePrimaryLease"), false,
			"is for a single instance, because the lease prevents split-brain when the primary is unreachable: set it to "+
				"true, or instances to 1")}
	}
	return nil
}

// maintenance refuses a setting that would discard data which the user has not named.
func maintenance(c *api.Cluster) field.ErrorList {
	w := c.Spec.NodeMaintenanceWindow
	if w == nil || w.ReusePVC == nil || *w.ReusePVC {
		return nil
	}
	return field.ErrorList{field.Invalid(spec.Child("nodeMaintenanceWindow", "reusePVC"), false,
		"would discard the data of any evicted instance: remove it, and use kubectl cnmsql reinit for an instance whose node will not return")}
}

// syncReplicas checks the counts against the number of replicas. The primary cannot acknowledge its own commits.
func syncReplicas(c *api.Cluster) field.ErrorList {
	if c.UsesGroup() {
		return nil // groupReplication refuses any value
	}
	s := &c.Spec
	var errs field.ErrorList
	for _, f := range []struct {
		name  string
		value int32
	}{{"minSyncReplicas", s.MinSyncReplicas}, {"maxSyncReplicas", s.MaxSyncReplicas}} {
		if f.value < 0 {
			errs = append(errs, field.Invalid(spec.Child(f.name), f.value, "use 0 or more"))
		}
		if f.value > 0 && f.value >= s.Instances {
			errs = append(errs, field.Invalid(spec.Child(f.name), f.value, fmt.Sprintf(
				"must be below instances (%d), because only replicas acknowledge commits: lower it or raise instances", s.Instances)))
		}
	}
	if s.MinSyncReplicas > s.MaxSyncReplicas {
		errs = append(errs, field.Invalid(spec.Child("minSyncReplicas"), s.MinSyncReplicas, fmt.Sprintf(
			"exceeds maxSyncReplicas (%d): lower it or raise maxSyncReplicas", s.MaxSyncReplicas)))
	}
	return errs
}

func semiSync(c *api.Cluster) field.ErrorList {
	s := c.Spec.MySQL.SemiSync
	path := spec.Child("mysql", "semiSync")
	var errs field.ErrorList
	if ptr.Deref(s.Enabled, false) && c.Spec.MinSyncReplicas < 1 && !c.UsesGroup() {
		errs = append(errs, field.Invalid(path.Child("enabled"), true,
			"needs minSyncReplicas of at least 1, the number of replicas that must acknowledge each commit: set it"))
	}
	if s.DataDurability != api.DurabilityPreferred && s.DataDurability != api.DurabilityRequired {
		errs = append(errs, field.NotSupported(path.Child("dataDurability"), s.DataDurability, []api.DataDurability{api.DurabilityPreferred, api.DurabilityRequired}))
	}
	if s.TimeoutMillis < 100 {
		errs = append(errs, field.Invalid(path.Child("timeoutMillis"), s.TimeoutMillis, "use at least 100"))
	}
	return errs
}

// heartbeat checks the lag limits. They need the heartbeat, and cannot be finer than its interval.
func heartbeat(c *api.Cluster) field.ErrorList {
	path := spec.Child("replication")
	var errs field.ErrorList
	interval := c.HeartbeatInterval()
	if given := c.Spec.Replication.Heartbeat.Interval.Duration; given < api.MinHeartbeatInterval || given > api.MaxHeartbeatInterval {
		errs = append(errs, field.Invalid(path.Child("heartbeat", "interval"), given.String(), fmt.Sprintf("use a duration from %s to %s", api.MinHeartbeatInterval, api.MaxHeartbeatInterval)))
	}
	bounds := []struct {
		path  *field.Path
		value *metav1.Duration
		least int // in heartbeat intervals
	}{
		// A caught-up replica shows a lag of up to one interval, and one heartbeat write may be late.
		{path.Child("maxReadyLag"), c.Spec.Replication.MaxReadyLag, 3},
		{spec.Child("failoverPolicy", "maxReplicationLag"), c.Spec.FailoverPolicy.MaxReplicationLag, 1},
	}
	for _, b := range bounds {
		switch {
		case b.value == nil:
		case !c.HeartbeatEnabled():
			errs = append(errs, field.Invalid(b.path, b.value.Duration.String(), "needs the heartbeat to measure lag: enable "+
				"spec.replication.heartbeat, or remove this field"))
		case b.value.Duration < time.Duration(b.least)*interval:
			errs = append(errs, field.Invalid(b.path, b.value.Duration.String(), fmt.Sprintf(
				"must be at least %s (%d times the heartbeat interval), because a replica that is caught up can show one interval of lag", time.Duration(b.least)*interval, b.least)))
		}
	}
	return errs
}

// delays are in seconds.
func delays(c *api.Cluster) field.ErrorList {
	s := &c.Spec
	var errs field.ErrorList
	atLeast := func(name string, value, least int32) {
		if value < least {
			errs = append(errs, field.Invalid(spec.Child(name), value, fmt.Sprintf("use at least %d", least)))
		}
	}
	atLeast("maxStartDelay", s.MaxStartDelay, 10)
	atLeast("maxStopDelay", s.MaxStopDelay, 10)
	atLeast("smartShutdownTimeout", *s.SmartShutdownTimeout, 0)
	atLeast("maxSwitchoverDelay", s.MaxSwitchoverDelay, 1)
	atLeast("failoverDelay", s.FailoverDelay, 0)
	if *s.SmartShutdownTimeout >= s.MaxStopDelay {
		errs = append(errs, field.Invalid(spec.Child("smartShutdownTimeout"), *s.SmartShutdownTimeout, fmt.Sprintf(
			"must be below maxStopDelay (%d), which includes it: lower it or raise maxStopDelay", s.MaxStopDelay)))
	}
	return errs
}
