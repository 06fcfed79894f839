package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/plugin/view"
)

func groupCommand(o Options) *cobra.Command {
	status := (&statusVerb{read: fetchGroup}).command(o, &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show a replication group's quorum, primary and members",
		Long: "Show the replication group as the operator last recorded it: its quorum, primary and members, and the instances " +
			"that a restart of the group waits for. " + namesCluster,
		Example: "  kubectl cnmsql group status demo --watch",
	})
	return group(&cobra.Command{Use: "group", Short: "Inspect or recover a Cluster with Group Replication"}, status, groupRecoverCommand(o))
}

func fetchGroup(ctx context.Context, _ Options, c client.Client, namespace, name string) (answer, string, error) {
	cluster, err := find(ctx, c, namespace, name)
	if err != nil {
		return nil, "", err
	}
	g := view.NewGroupStatus(cluster)
	if g == nil {
		return nil, "", noGroup(cluster)
	}
	return g, cluster.Name, nil
}

func noGroup(c *api.Cluster) error {
	return fmt.Errorf("the Cluster %s does not use Group Replication (spec.replication.mode): see kubectl cnmsql status %s", c.Name, c.Name)
}

// outsideGroup is why the group could not make an instance its primary; empty if it could, and in other modes.
func outsideGroup(c *api.Cluster, name string) string {
	switch g := view.NewGroupStatus(c); {
	case g == nil || g.State(name) == string(api.MemberOnline):
		return ""
	case !g.HasQuorum:
		return "the group has no quorum; see kubectl cnmsql group status " + c.Name
	}
	return "it is not an ONLINE member of the group; see kubectl cnmsql group status " + c.Name
}

// minorityWarning warns if fencing an instance leaves no majority of the instances in the group; empty if it does not,
// and in other modes.
func minorityWarning(c *api.Cluster, name string) string {
	g := view.NewGroupStatus(c)
	if g == nil || len(g.Instances) < 2 {
		return ""
	}
	if !g.HasQuorum {
		return "the group has no quorum, and its restart waits for fenced instances"
	}
	if g.Member(name) == nil {
		return ""
	}
	// The status lags behind fences that were just requested.
	fenced := append(api.ParseFencing(c.Annotations[api.AnnotationFencing]), name)
	var left []string
	for _, m := range g.Members {
		if m.State == api.MemberOnline && !slices.Contains(fenced, m.Instance) {
			left = append(left, m.Instance)
		}
	}
	switch {
	case len(left) == 0:
		return name + " is the last ONLINE member: reads and writes stop, and the group restarts only when every instance is unfenced"
	case 2*len(left) <= len(g.Instances):
		return fmt.Sprintf("only %s would stay ONLINE, which is no majority of %d instances: the primary refuses clients, or in a group of two has the only copy of its commits",
			strings.Join(left, ", "), len(g.Instances))
	}
	return ""
}
