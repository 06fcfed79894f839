package framework

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// GroupSample is the manifest that the demo applies in the mode groupReplication, from the root of the checkout.
const GroupSample = "config/samples/mysql_v1alpha1_cluster_group.yaml"

// ParseMode reads MODE of the Makefile, which may be empty, and reports whether it selects Group Replication.
func (f Flavor) ParseMode(mode string) (group bool, err error) {
	switch api.ReplicationMode(mode) {
	case "", api.ReplicationAsync:
		return false, nil
	case api.ReplicationGroup:
		if f.Name != api.FlavorMySQL {
			return false, fmt.Errorf("the mode %s needs the flavor %s, not %s", mode, api.FlavorMySQL, f.Name)
		}
		return true, nil
	default:
		return false, fmt.Errorf("unknown mode %q: use %s or %s", mode, api.ReplicationAsync, api.ReplicationGroup)
	}
}

// SmallGroup is SmallCluster in the mode groupReplication.
func (f Flavor) SmallGroup(key client.ObjectKey, instances int32) *api.Cluster {
	return AsGroup(f.SmallCluster(key, instances))
}

// AsGroup changes a Cluster that is not created yet to the mode groupReplication, and returns it.
func AsGroup(c *api.Cluster) *api.Cluster {
	c.Spec.Replication.Mode = api.ReplicationGroup
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 0, nil
	return c
}

// membersQuery returns one line for each member, in the format of wholeGroup.
const membersQuery = "SELECT CONCAT_WS(' ', SUBSTRING_INDEX(member_host, '.', 1), member_state, member_role) " +
	"FROM performance_schema.replication_group_members"

// AwaitWholeGroup waits until a Cluster is Ready and all its instances are ONLINE members of one group, according to
// both its status and the primary's server.
func (e *Environment) AwaitWholeGroup(ctx context.Context, key client.ObjectKey, limit time.Duration) error {
	return Await(ctx, "all instances of "+key.String()+" to be ONLINE", limit, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, key)
		if err != nil {
			return false, "", err
		}
		if problem := groupProblem(c); problem != "" {
			return false, problem, nil
		}
		primary := client.ObjectKey{Namespace: key.Namespace, Name: c.Status.CurrentPrimary}
		out, err := e.queryAs(ctx, primary, key.Name, "root", key.Name+"-root", "--skip-column-names", "-e", membersQuery)
		seen := slices.Sorted(slices.Values(strings.Split(strings.TrimSpace(out), "\n")))
		return slices.Equal(seen, wholeGroup(c)), fmt.Sprintf("%s sees %q", primary.Name, seen), err
	})
}

// AwaitRejoined is AwaitUnharmed and AwaitWholeGroup. A group's members rejoin by themselves after any fault, so an
// instance that has diverged is an error. limit applies to each step.
func (e *Environment) AwaitRejoined(ctx context.Context, key client.ObjectKey, limit time.Duration, progress func(string)) error {
	if err := e.AwaitUnharmed(ctx, key, limit, progress); err != nil {
		return err
	}
	return e.AwaitWholeGroup(ctx, key, limit)
}

// wholeGroup lists the members of a healthy Cluster, sorted: "instance state role".
func wholeGroup(c *api.Cluster) (members []string) {
	for _, name := range c.Status.InstanceNames {
		role := api.MemberSecondary
		if name == c.Status.CurrentPrimary {
			role = api.MemberPrimary
		}
		members = append(members, fmt.Sprintf("%s %s %s", name, api.MemberOnline, role))
	}
	slices.Sort(members)
	return members
}

// groupProblem is how the status differs from that of a healthy group; empty if it does not.
func groupProblem(c *api.Cluster) string {
	g := c.Status.GroupReplication
	if !Ready(c) {
		return Describe(c)
	}
	if g == nil || !g.Bootstrapped || !g.HasQuorum || g.PrimaryMember != c.Status.CurrentPrimary || len(g.Excluded) > 0 || g.Restart != nil {
		return fmt.Sprintf("Ready with the primary %s, but status.groupReplication is %+v", c.Status.CurrentPrimary, g)
	}
	var members []string
	for _, m := range g.Members {
		members = append(members, fmt.Sprintf("%s %s %s", m.Instance, m.State, m.Role))
	}
	slices.Sort(members)
	if !slices.Equal(members, wholeGroup(c)) {
		return fmt.Sprintf("Ready with the instances %v, but the members are %q", c.Status.InstanceNames, members)
	}
	if !slices.Equal(slices.Sorted(slices.Values(g.Admitted)), slices.Sorted(slices.Values(c.Status.InstanceNames))) {
		return fmt.Sprintf("Ready with the instances %v, but %v are admitted", c.Status.InstanceNames, g.Admitted)
	}
	return ""
}
