package rollout

import (
	"cmp"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// impossibleSize explains a changed size with which no server can work, or returns "".
func (p *pass) impossibleSize() string {
	c := p.decided()
	return cmp.Or(memoryTooLow(c), redoLogTooLarge(c, p.members))
}

// redoLogTooLarge compares with the real volumes, which may be larger than the spec asks for.
func redoLogTooLarge(c *api.Cluster, members []*Instance) string {
	is := redoLog(c)
	if is.Key == "" || is.Bytes() <= redoLog(stableOf(c)).Bytes() {
		return ""
	}
	tooSmall := func(v protocol.Volume) bool {
		return v.Name == protocol.VolumeData && v.SizeBytes > 0 && v.SizeBytes <= is.Bytes()
	}
	for _, i := range members {
		if i.Report != nil && slices.ContainsFunc(i.Report.Volumes, tooSmall) {
			return fmt.Sprintf("a redo log of %s does not fit on the volume of %s: lower %s in spec.mysql, or raise spec.storage.size", is.Value, i.Name, is.Key)
		}
	}
	return ""
}

// redoLog is the user's option that sizes the redo log. MySQL ignores the older one if both are set.
func redoLog(c *api.Cluster) (found mycnf.UserSetting) {
	const capacity = "innodb_redo_log_capacity"
	for _, s := range mycnf.UserSettings(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles) {
		if s.Name == capacity || s.Name == "innodb_log_file_size" && found.Name != capacity {
			found = s
		}
	}
	return found
}

// memoryTooLow explains a lowered memory limit under which no server starts, whatever its parameters. It returns ""
// for any other. Admission warns about higher limits, which work only with some parameters.
func memoryTooLow(c *api.Cluster) string {
	was, is := stableOf(c).Spec.Resources.Limits.Memory(), c.Spec.Resources.Limits.Memory()
	least := int64(mycnf.Target{Server: flavor.Server{Flavor: flavor.Flavor(c.Spec.Flavor)}}.LeastMemory()) // #nosec G115 -- below 1 GiB
	if is.IsZero() || is.Value() > least/4 || !was.IsZero() && was.Cmp(*is) <= 0 {
		return ""
	}
	return fmt.Sprintf("mysqld cannot start with %s of memory: set spec.resources.limits.memory to %dMi or more", is, least>>20)
}
