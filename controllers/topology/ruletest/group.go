package ruletest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// GroupWorld is a World whose instances form a group, with a model of the group and the managers.
type GroupWorld struct {
	*World
	views int
	// log has the restarts and changes of primary.
	log []string
}

// Group is a complete group whose primary is c1-1. Its name is UUIDs[3], so its transactions read "4:1-100".
func Group(instances int) *GroupWorld {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1", Generation: 2}}
	c.Spec.Instances, c.Spec.ImageName = int32(instances), "mysql:8.4.2"
	c.Spec.Replication.Mode = api.ReplicationGroup
	c.Default()
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c1-1", TargetPrimary: "c1-1", CurrentPrimaryGeneration: 3, EstablishedAt: new(metav1.NewTime(Now.Add(-time.Hour))),
		LatestGeneratedNode: int32(instances), GroupReplication: &api.GroupReplicationStatus{GroupName: UUIDs[3]},
	}
	w := &GroupWorld{World: &World{Snapshot: snapshot.Snapshot{Now: Now, NewAttempt: "attempt-new", Cluster: c}}}
	var all []int
	for n := 1; n <= instances; n++ {
		name := c.InstanceName(int32(n))
		c.Status.InstanceNames, all = append(c.Status.InstanceNames, name), append(all, n)
		w.Instances = append(w.Instances, snapshot.Instance{Name: name, Ordinal: int32(n), CertificateReady: true, Volumes: []snapshot.Volume{{Name: name, UID: "claim-" + name, Ours: true}}})
		w.Start(n)
	}
	w.View(1, all...).Step()
	w.Step()
	return w
}

// Start gives an instance a Pod whose server runs outside the group.
func (w *GroupWorld) Start(n int) *GroupWorld {
	i := w.Inst(n)
	i.Asked, i.Pod = true, &snapshot.Pod{UID: fmt.Sprintf("pod-%d-%d", n, w.views), Running: true, RestartOrder: w.Cluster.Annotations[api.AnnotationRestart]}
	i.Report = &protocol.Report{
		Instance: i.Name, PodUID: i.Pod.UID, Server: protocol.Server{State: protocol.ServerRunning, Version: "8.4.2"},
		Role: protocol.Role{Generation: w.Cluster.Status.CurrentPrimaryGeneration}, Membership: &protocol.Membership{}, Preflight: &protocol.Preflight{},
		MySQL: &protocol.MySQL{ServerUUID: fmt.Sprintf("aaaaaaaa-0000-4000-8000-%012d", n), Executed: GTIDs("4:1-100")},
	}
	return w.Offline(n)
}

// Offline makes an instance's server report that it is in no group. The others have not noticed.
func (w *GroupWorld) Offline(n int) *GroupWorld {
	i := w.Inst(n)
	m := i.Report.MySQL
	m.Group, m.ReadOnly, m.SuperReadOnly, m.Offline = &protocol.Group{Name: UUIDs[3], State: api.MemberOffline}, true, true, true
	i.Pod.Ready, i.Report.Role.Name = false, "replica"
	return w
}

// View installs a new view on these members.
func (w *GroupWorld) View(primary int, members ...int) *GroupWorld {
	w.views++
	var rows []protocol.GroupMember
	for _, n := range members {
		r := w.Inst(n).Report
		rows = append(rows, protocol.GroupMember{Instance: r.Instance, ServerUUID: r.MySQL.ServerUUID, State: api.MemberOnline, Version: r.Server.Version})
	}
	for _, n := range members {
		i := w.Inst(n)
		i.Pod.Ready, i.Report.MySQL.Offline = true, false
		i.Report.MySQL.Group = &protocol.Group{Name: UUIDs[3], State: api.MemberOnline, View: protocol.ViewID(fmt.Sprintf("17:%d", w.views)), Members: slices.Clone(rows)}
	}
	return w.Elect(primary)
}

// Elect changes the primary within the view.
func (w *GroupWorld) Elect(primary int) *GroupWorld {
	name := w.Inst(primary).Name
	for _, i := range w.Instances {
		if g := i.Report.Group(); g.Member(name) != nil {
			for n := range g.Members {
				g.Members[n].Primary = g.Members[n].Instance == name
			}
			i.Report.MySQL.ReadOnly, i.Report.MySQL.SuperReadOnly = i.Name != name, i.Name != name
		}
	}
	return w
}

// Seen makes some members report another in this state.
func (w *GroupWorld) Seen(n int, state api.GroupMemberState, by ...int) *GroupWorld {
	for _, other := range by {
		g := w.Inst(other).Report.Group()
		g.Member(w.Inst(n).Name).State = state
		if other == n {
			g.State, w.Inst(n).Pod.Ready = state, false
		}
	}
	return w
}

// Versions sets the server version of each member.
func (w *GroupWorld) Versions(all ...string) *GroupWorld {
	for n, version := range all {
		w.Inst(n + 1).Report.Server.Version = version
		for _, i := range w.Instances {
			i.Report.Group().Member(w.Inst(n + 1).Name).Version = version
		}
	}
	return w
}

// Promote requests a switchover.
func (w *GroupWorld) Promote(name string) *GroupWorld {
	w.Cluster.Status.TargetPrimary = name
	return w
}

// Restart requests a restart of these instances, or of all.
func (w *GroupWorld) Restart(instances ...string) *GroupWorld {
	w.Annotate(api.AnnotationRestart, api.FormatRestart(instances, "noon"))
	return w
}

// Step carries out one decision. The managers see its status.
func (w *GroupWorld) Step() plan.Decision {
	d := w.Decide()
	w.Apply(d)
	for _, i := range w.Instances {
		if i.Pod != nil && i.Pod.UID == "new-"+i.Name {
			i.Pod.RestartOrder = w.Cluster.Annotations[api.AnnotationRestart]
		}
		if i.Report != nil {
			i.Report.Role.Generation = d.Status.CurrentPrimaryGeneration
		}
	}
	return d
}

// After carries out one decision, and lets time pass.
func (w *GroupWorld) After(d time.Duration) *GroupWorld {
	w.Step()
	w.Now = w.Now.Add(d)
	return w
}

// members returns the ordinals of the members and of their primary.
func (w *GroupWorld) members() (all []int, primary int) {
	for _, i := range w.Instances {
		if g := i.Report.Group(); g.Joined() {
			if all = append(all, int(i.Ordinal)); g.Primary() == i.Name {
				primary = int(i.Ordinal)
			}
		}
	}
	return all, primary
}

// react makes one thing happen that the group, a manager or Kubernetes would do next.
func (w *GroupWorld) react() {
	st := &w.Cluster.Status
	members, primary := w.members()
	if t := st.PendingTransition(); t != nil && t.Kind == api.TransitionSwitchover {
		w.log = append(w.log, "switchover "+t.To)
		w.Elect(int(w.Instance(t.To).Ordinal))
		return
	}
	for k := range w.Instances {
		i := &w.Instances[k]
		n, joined := int(i.Ordinal), i.Report.Group().Joined()
		switch leaves := i.Stopping() || st.Leaves(i.Name); {
		case joined && leaves:
			w.log = append(w.log, "leave "+i.Name)
			if w.Offline(n); st.Leaves(i.Name) {
				i.Report.Role.Name = protocol.RoleLeaving
			}
			if members = slices.DeleteFunc(members, func(m int) bool { return m == n }); len(members) > 0 {
				if primary == n {
					primary = members[0]
				}
				w.View(primary, members...)
			}
		case i.Stopping():
			i.Pod, i.Report = nil, nil
		case i.Pod == nil && len(i.Volumes) > 0 && i.Volumes[0].Terminating:
			i.Volumes, i.MissingVolumes = nil, []string{i.Name}
		case i.Pod != nil && i.Report == nil:
			w.Start(n)
		case i.Running() && !joined && !leaves && st.GroupReplication.Admits(i.Name) && !slices.Contains(st.FencedInstances, i.Name):
			w.log = append(w.log, "join "+i.Name)
			w.View(primary, slices.Sorted(slices.Values(append(members, n)))...)
		default:
			continue
		}
		return
	}
}

// RunsThrough lets the operator and the model take turns. It checks the joins, departures and switchovers, and the
// final phase.
func (w *GroupWorld) RunsThrough(t *testing.T, want string, phase api.Phase) {
	t.Helper()
	for range 80 {
		d := w.After(time.Second).Step()
		if text := strings.ToLower(fmt.Sprint(d.Status.PhaseReason, d.Status.Conditions, Events(d))); strings.Contains(text, "lease") || strings.Contains(text, "semi-sync") {
			t.Fatalf("a message is about asynchronous replication: %s", text)
		}
		w.react()
	}
	if got := strings.Join(w.log, ", "); got != want || w.Cluster.Status.Phase != phase {
		t.Errorf("did  %s\nwant %s\n%s: %s", got, want, w.Cluster.Status.Phase, w.Cluster.Status.PhaseReason)
	}
	w.log = nil
}
