package validate

import (
	"fmt"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
)

var (
	groupBlock = field.NewPath("spec", "replication", "groupReplication")
	uuid       = regexp.MustCompile(`^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$`)
)

// groupFlavor refuses a group of servers that have no Group Replication.
func groupFlavor(c *api.Cluster) field.ErrorList {
	if !c.UsesGroup() || !isMariaDB(c) {
		return nil
	}
	return field.ErrorList{field.Invalid(spec.Child("replication", "mode"), c.Spec.Replication.Mode,
		"Group Replication needs MySQL: set it to async, or flavor to mysql")}
}

// groupReplication refuses what a group cannot run, and its settings in another mode. The CRD has most of these rules, which
// also cover the scale subresource.
func groupReplication(c *api.Cluster) field.ErrorList {
	s := &c.Spec
	var errs field.ErrorList
	refuse := func(wrong bool, path *field.Path, value any, detail string) {
		if wrong {
			errs = append(errs, field.Invalid(path, value, detail))
		}
	}
	if !c.UsesGroup() && s.Replication.GroupReplication != nil {
		return field.ErrorList{field.Forbidden(groupBlock, "needs the mode groupReplication: set replication.mode in a new Cluster, or remove this block")}
	}
	if !c.UsesGroup() || isMariaDB(c) {
		return nil
	}
	const semiSyncOnly = "is for semi-synchronous replication, not for Group Replication: remove it"
	refuse(s.Instances > api.MaxGroupMembers, spec.Child("instances"), s.Instances,
		fmt.Sprintf("a replication group has at most %[1]d members: use %[1]d or fewer", api.MaxGroupMembers))
	refuse(ptr.Deref(s.MySQL.SemiSync.Enabled, false), spec.Child("mysql", "semiSync", "enabled"), true,
		"does not work with Group Replication, where a majority receives every commit: remove mysql.semiSync")
	refuse(s.MinSyncReplicas != 0, spec.Child("minSyncReplicas"), s.MinSyncReplicas, semiSyncOnly)
	// It defaults to minSyncReplicas.
	refuse(s.MaxSyncReplicas != s.MinSyncReplicas, spec.Child("maxSyncReplicas"), s.MaxSyncReplicas, semiSyncOnly)
	refuse(s.MySQL.BinlogFormat != api.DefaultBinlogFormat, spec.Child("mysql", "binlogFormat"), s.MySQL.BinlogFormat,
		"Group Replication needs row-based logging: set it to ROW, or remove it")
	refuse(s.PrimaryUpdateMethod == api.UpdateByRecreate, spec.Child("primaryUpdateMethod"), s.PrimaryUpdateMethod,
		"a group updates one member at a time, to keep its majority: set it to switchover, or remove it")
	name := givenGroupName(c)
	refuse(name != "" && !uuid.MatchString(name), groupBlock.Child("groupName"), name, "must be a UUID: use the output of uuidgen, or remove it")
	path, value := imageField(c)
	tooOld := tooOldForGroup(c, target(c).Server)
	refuse(tooOld != "", path, value, tooOld)
	return errs
}

// tooOldForGroup is why a server cannot be a member of the Cluster's group; empty if it can, or its version is unknown.
func tooOldForGroup(c *api.Cluster, s flavor.Server) string {
	if !c.UsesGroup() || s.Version == (flavor.Version{}) || s.GroupReplication {
		return ""
	}
	return fmt.Sprintf("MySQL %s is too old for Group Replication: use 8.0.29 or later", s.Version)
}

func givenGroupName(c *api.Cluster) string {
	if g := c.Spec.Replication.GroupReplication; g != nil {
		return g.GroupName
	}
	return ""
}

// groupNameChange allows only that the name in use is written into the spec.
func groupNameChange(before, after *api.Cluster) field.ErrorList {
	was, is := givenGroupName(before), givenGroupName(after)
	if st := before.Status.GroupReplication; is == was || was == "" && st != nil && is == st.GroupName {
		return nil
	}
	return field.ErrorList{field.Forbidden(groupBlock.Child("groupName"), "is immutable, because the group's GTIDs contain it: revert the change")}
}

func evenGroup(c *api.Cluster) string {
	n := c.Spec.Instances
	if !c.UsesGroup() || n%2 == 1 {
		return ""
	}
	if n == 2 {
		return "spec.instances: a group of 2 loses its majority when either instance fails. Use 3"
	}
	return fmt.Sprintf("spec.instances: a group of %d tolerates no more failures than one of %d. Use %d or %d", n, n-1, n-1, n+1)
}

// asyncOnlyFields warns about the fields that a group ignores.
func asyncOnlyFields(c *api.Cluster) string {
	if !c.UsesGroup() {
		return ""
	}
	s := &c.Spec
	var names []string
	for _, f := range []struct {
		name string
		set  bool
	}{
		{"spec.failoverDelay", s.FailoverDelay > 0},
		{"spec.failoverPolicy.maxTransactionsBehind", s.FailoverPolicy.MaxTransactionsBehind != nil},
		{"spec.failoverPolicy.maxReplicationLag", s.FailoverPolicy.MaxReplicationLag != nil},
		{"spec.failoverPolicy.failureTimeout", s.FailoverPolicy.FailureTimeout != nil},
		{"spec.failoverPolicy.rewind", s.FailoverPolicy.Rewind != nil},
		{"spec.replication.maxReadyLag", s.Replication.MaxReadyLag != nil},
		{"spec.replication.heartbeat", !c.HeartbeatEnabled() || c.HeartbeatInterval() != api.DefaultHeartbeatInterval},
		{"spec.mysql.semiSync", s.MySQL.SemiSync.DataDurability != api.DurabilityPreferred ||
			s.MySQL.SemiSync.TimeoutMillis != api.DefaultSemiSyncTimeout || s.MySQL.SemiSync.RelayLogFlush != ""},
		{"spec.enablePrimaryLease", !c.LeaseEnabled()},
		{"spec.primaryUpdateMethod", s.PrimaryUpdateMethod == api.UpdateByRestart && s.Instances > 1},
	} {
		if f.set {
			names = append(names, f.name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return strings.Join(names, ", ") + ": no effect with Group Replication, which elects its own primary and uses no lease or heartbeat. " +
		"Remove from the spec"
}

func groupCooldown(c *api.Cluster) string {
	if !c.UsesGroup() || c.Spec.FailoverPolicy.MinTimeBetweenFailovers == nil {
		return ""
	}
	return "spec.failoverPolicy.minTimeBetweenFailovers: does not delay the group's elections, only the operator's automatic " +
		"switchovers, such as to a preferred primary. Remove it unless you want that"
}
