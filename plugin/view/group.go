package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	api "cnmsql.co/operator/api/v1alpha1"
)

// GroupStatus is what `kubectl cnmsql group status` shows: the group as the operator last recorded it.
type GroupStatus struct {
	Namespace string `json:"namespace"`
	Cluster   string `json:"cluster"`
	Phase     string `json:"phase"`
	Reason    string `json:"reason"`
	// Next is what the user can do while a restart of the group waits; empty otherwise.
	Next string `json:"next"`
	// Instances are all instances of the Cluster, members or not.
	Instances []string `json:"instances"`
	api.GroupReplicationStatus
}

// NewGroupStatus returns the group of a Cluster; nil if it does not use Group Replication.
func NewGroupStatus(c *api.Cluster) *GroupStatus {
	if !c.UsesGroup() {
		return nil
	}
	st := &c.Status
	g := &GroupStatus{
		Namespace: c.Namespace, Cluster: c.Name, Phase: cmp.Or(string(st.Phase), unknown), Reason: st.PhaseReason,
		Instances: append([]string{}, st.InstanceNames...),
	}
	if st.GroupReplication != nil {
		st.GroupReplication.DeepCopyInto(&g.GroupReplicationStatus)
	}
	g.GroupName, g.Restart = c.GroupSettings().GroupName, waitingRestart(c)
	if r := g.Restart; r != nil {
		g.Next = "the group restarts by itself, without loss, when it hears from " + strings.Join(r.Awaited, ", ")
		if r.Candidate != "" {
			g.Next += "; to continue without waiting, run kubectl cnmsql group recover " + c.Name
		}
	}
	return g
}

// waitingRestart returns the restart of the group if it is waiting for instances now, and nil otherwise.
func waitingRestart(c *api.Cluster) *api.GroupRestart {
	g, t := c.Status.GroupReplication, c.Status.PendingTransition()
	if g == nil || g.Restart == nil || len(g.Restart.Awaited) == 0 || t == nil || t.To != "" || t.Attempt != g.Restart.Attempt {
		return nil
	}
	return g.Restart.DeepCopy()
}

// Text formats the group for the terminal.
func (g GroupStatus) Text(on Screen) string {
	var b strings.Builder
	head := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	row := func(label, text string) {
		if text != "" {
			_, _ = fmt.Fprintf(head, "%s:\t%s\n", label, text)
		}
	}
	past := ""
	if !g.HasQuorum && g.ViewID != "" {
		past = " (last known)"
	}
	row("Cluster", g.Namespace+"/"+g.Cluster)
	row("State", join(g.Phase, g.Reason))
	row("Group", g.GroupName)
	row("Quorum", g.quorumText())
	row("Primary", cmp.Or(g.PrimaryMember, "none")+past)
	row("View", cmp.Or(g.ViewID, "none")+past)
	row("Protocol", g.CommunicationProtocol)
	row("Next", g.Next)
	_ = head.Flush()
	g.membersText(&b, on)
	return on.Fit(b.String())
}

func (g GroupStatus) quorumText() string {
	switch {
	case g.HasQuorum:
		unreachable := func(m api.GroupMember) bool { return !m.Reachable }
		reachable := slices.DeleteFunc(slices.Clone(g.Members), unreachable)
		return fmt.Sprintf("yes (%d of %d members reachable)", len(reachable), len(g.Members))
	case !g.Bootstrapped:
		return "no (the group has not started yet)"
	case g.Phase == string(api.PhaseHibernated):
		return "no (hibernated)"
	}
	return "no (no majority reports a primary)"
}

func (g GroupStatus) membersText(b *strings.Builder, on Screen) {
	t := table{indent: "  ", head: []string{"INSTANCE", "STATE", "ROLE", "REACHABLE", "NOTE"}, spare: []string{"REACHABLE", "ROLE"}, prose: 25}
	list := slices.Clone(g.Instances)
	for _, m := range g.Members {
		if !slices.Contains(list, m.Instance) {
			list = append(list, m.Instance)
		}
	}
	for _, name := range list {
		role, reachable := "-", "-"
		if m := g.Member(name); m != nil {
			role, reachable = cmp.Or(string(m.Role), "-"), yesNo(&m.Reachable)
		}
		t.row(name, g.State(name), role, reachable, cmp.Or(g.note(name), "-"))
	}
	if len(list) > 0 {
		b.WriteString("\n")
		t.write(b, on.Width)
	}
}

// Member returns an instance's row in the current view. It is nil for every instance without quorum, when the recorded
// view is outdated.
func (g GroupStatus) Member(instance string) *api.GroupMember {
	n := slices.IndexFunc(g.Members, func(m api.GroupMember) bool { return m.Instance == instance })
	if n < 0 || !g.HasQuorum {
		return nil
	}
	return &g.Members[n]
}

// State is an instance's state in the current view, "outside" if it is not a member, or "unknown" without quorum.
func (g GroupStatus) State(instance string) string {
	switch m := g.Member(instance); {
	case m != nil:
		return string(m.State)
	case g.HasQuorum:
		return "outside"
	}
	return unknown
}

// note is what keeps an instance, or the whole group, from starting.
func (g GroupStatus) note(instance string) string {
	switch r := g.Restart; {
	case g.Exclusion(instance) != nil:
		return "excluded by a recovery: it rejoins only if it has no extra transactions"
	case r != nil && slices.Contains(r.Awaited, instance):
		return "awaited: it has not reported its transactions"
	}
	return ""
}

// inGroup adapts a Status to a Cluster whose group elects the primary.
func (s *Status) inGroup(st *api.ClusterStatus) {
	g := s.Group
	s.Brake, s.Next = "", cmp.Or(g.Next, s.Next)
	switch {
	case s.Primary.Generation <= 1:
	case byFailover(st) && st.LastFailoverGeneration == st.CurrentPrimaryGeneration:
		s.Primary.Why = "elected by the group"
	default:
		s.Primary.Why = "after a switchover or a restart of the group"
	}
	for n := range s.Instances {
		i := &s.Instances[n]
		i.Member = g.State(i.Name)
		if note := g.note(i.Name); note != "" {
			i.Trouble = append(i.Trouble, note)
		}
	}
}
