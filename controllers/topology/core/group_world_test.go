package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// groupWorld is a world whose instances form a group, with a model of the group and the managers.
type groupWorld struct {
	*world
	views int
	// log has the restarts and changes of primary.
	log []string
}

// grouped is a complete group whose primary is c1-1. Its name is uuids[3], so its transactions read "4:1-100".
func grouped(instances int) *groupWorld {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1", Generation: 2}}
	c.Spec.Instances, c.Spec.ImageName = int32(instances), "mysql:8.4.2"
	c.Spec.Replication.Mode = api.ReplicationGroup
	c.Default()
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c1-1", TargetPrimary: "c1-1", CurrentPrimaryGeneration: 3, EstablishedAt: new(metav1.NewTime(now.Add(-time.Hour))),
		LatestGeneratedNode: int32(instances), GroupReplication: &api.GroupReplicationStatus{GroupName: uuids[3]},
	}
	w := &groupWorld{world: &world{Snapshot{Now: now, NewAttempt: "attempt-new", Cluster: c}}}
	var all []int
	for n := 1; n <= instances; n++ {
		name := c.InstanceName(int32(n))
		c.Status.InstanceNames, all = append(c.Status.InstanceNames, name), append(all, n)
		w.Instances = append(w.Instances, Instance{Name: name, Ordinal: int32(n), CertificateReady: true, Volumes: []Volume{{Name: name, UID: "claim-" + name, Ours: true}}})
		w.start(n)
	}
	w.view(1, all...).step()
	w.step()
	return w
}

// start gives an instance a Pod whose server runs outside the group.
func (w *groupWorld) start(n int) *groupWorld {
	i := w.i(n)
	i.Asked, i.Pod = true, &Pod{UID: fmt.Sprintf("pod-%d-%d", n, w.views), Running: true, RestartOrder: w.Cluster.Annotations[api.AnnotationRestart]}
	i.Report = &protocol.Report{
		Instance: i.Name, PodUID: i.Pod.UID, Server: protocol.Server{State: protocol.ServerRunning, Version: "8.4.2"},
		Role: protocol.Role{Generation: w.Cluster.Status.CurrentPrimaryGeneration}, Membership: &protocol.Membership{},
		MySQL: &protocol.MySQL{ServerUUID: fmt.Sprintf("aaaaaaaa-0000-4000-8000-%012d", n), Executed: set("4:1-100")},
	}
	return w.offline(n)
}

// offline makes an instance's server report that it is in no group. The others have not noticed.
func (w *groupWorld) offline(n int) *groupWorld {
	i := w.i(n)
	m := i.Report.MySQL
	m.Group, m.ReadOnly, m.SuperReadOnly, m.Offline = &protocol.Group{Name: uuids[3], State: api.MemberOffline}, true, true, true
	i.Pod.Ready, i.Report.Role.Name = false, "replica"
	return w
}

// view installs a new view on these members.
func (w *groupWorld) view(primary int, members ...int) *groupWorld {
	w.views++
	var rows []protocol.GroupMember
	for _, n := range members {
		r := w.i(n).Report
		rows = append(rows, protocol.GroupMember{Instance: r.Instance, ServerUUID: r.MySQL.ServerUUID, State: api.MemberOnline, Version: r.Server.Version})
	}
	for _, n := range members {
		i := w.i(n)
		i.Pod.Ready, i.Report.MySQL.Offline = true, false
		i.Report.MySQL.Group = &protocol.Group{Name: uuids[3], State: api.MemberOnline, View: protocol.ViewID(fmt.Sprintf("17:%d", w.views)), Members: slices.Clone(rows)}
	}
	return w.elect(primary)
}

// elect changes the primary within the view.
func (w *groupWorld) elect(primary int) *groupWorld {
	name := w.i(primary).Name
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

// seen makes some members report another in this state.
func (w *groupWorld) seen(n int, state api.GroupMemberState, by ...int) *groupWorld {
	for _, other := range by {
		g := w.i(other).Report.Group()
		g.Member(w.i(n).Name).State = state
		if other == n {
			g.State, w.i(n).Pod.Ready = state, false
		}
	}
	return w
}

func (w *groupWorld) versions(all ...string) *groupWorld {
	for n, version := range all {
		w.i(n + 1).Report.Server.Version = version
		for _, i := range w.Instances {
			i.Report.Group().Member(w.i(n + 1).Name).Version = version
		}
	}
	return w
}

// step carries out one decision. The managers see its status.
func (w *groupWorld) step() Decision {
	d := Decide(w.Snapshot)
	w.then(d)
	attempt := ""
	if t := d.Status.PendingTransition(); t != nil {
		attempt = t.Attempt
	}
	for _, i := range w.Instances {
		if i.Pod != nil && i.Pod.UID == "new-"+i.Name {
			i.Pod.RestartOrder = w.Cluster.Annotations[api.AnnotationRestart]
		}
		if i.Report != nil {
			i.Report.Role.Generation, i.Report.Role.Attempt = d.Status.CurrentPrimaryGeneration, &attempt
		}
	}
	return d
}

// after carries out one decision, and lets time pass.
func (w *groupWorld) after(d time.Duration) *groupWorld {
	w.step()
	w.Now = w.Now.Add(d)
	return w
}

func (w *groupWorld) members() (all []int, primary int) {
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
func (w *groupWorld) react() {
	st := &w.Cluster.Status
	members, primary := w.members()
	if t := st.PendingTransition(); t != nil && t.Kind == api.TransitionSwitchover {
		w.log = append(w.log, "switchover "+t.To)
		w.elect(int(w.Instance(t.To).Ordinal))
		return
	}
	for k := range w.Instances {
		i := &w.Instances[k]
		n, joined := int(i.Ordinal), i.Report.Group().Joined()
		switch leaves := i.Stopping() || st.Leaves(i.Name); {
		case joined && leaves:
			w.log = append(w.log, "leave "+i.Name)
			if w.offline(n); st.Leaves(i.Name) {
				i.Report.Role.Name = protocol.RoleLeaving
			}
			if members = slices.DeleteFunc(members, func(m int) bool { return m == n }); len(members) > 0 {
				if primary == n {
					primary = members[0]
				}
				w.view(primary, members...)
			}
		case i.Stopping():
			i.Pod, i.Report = nil, nil
		case i.Pod == nil && len(i.Volumes) > 0 && i.Volumes[0].Terminating:
			i.Volumes, i.MissingVolumes = nil, []string{i.Name}
		case i.Pod != nil && i.Report == nil:
			w.start(n)
		case i.Running() && !joined && !leaves && st.GroupReplication.Admits(i.Name) && !slices.Contains(st.FencedInstances, i.Name):
			w.log = append(w.log, "join "+i.Name)
			w.view(primary, slices.Sorted(slices.Values(append(members, n)))...)
		default:
			continue
		}
		return
	}
}

// runsThrough lets the operator and the model take turns, and checks what happened and that the Cluster ends in this phase.
func (w *groupWorld) runsThrough(t *testing.T, want string, phase api.Phase) {
	t.Helper()
	for range 80 {
		d := w.after(time.Second).step()
		if text := strings.ToLower(fmt.Sprint(d.Status.PhaseReason, d.Status.Conditions, events(d))); strings.Contains(text, "lease") || strings.Contains(text, "semi-sync") {
			t.Fatalf("a message is about asynchronous replication: %s", text)
		}
		w.react()
	}
	if got := strings.Join(w.log, ", "); got != want || w.Cluster.Status.Phase != phase {
		t.Errorf("did  %s\nwant %s\n%s: %s", got, want, w.Cluster.Status.Phase, w.Cluster.Status.PhaseReason)
	}
	w.log = nil
}

// groupCase is one decision about a group of three. does lists all of its actions.
type groupCase struct {
	given func(*groupWorld)
	code  string
	phase api.Phase
	// to is the target of the pending switchover afterwards.
	to    string
	check Check
	does  []string
}

func decideGroupCases(t *testing.T, cases map[string]groupCase) {
	t.Helper()
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			w := grouped(3)
			tc.given(w)
			d := Decide(w.Snapshot)
			if d.Code != tc.code || d.Status.Phase != tc.phase {
				t.Errorf("%s, %s: %s; want %s, %s", d.Code, d.Status.Phase, d.Status.PhaseReason, tc.code, tc.phase)
			}
			if n := slices.IndexFunc(GroupRules, func(r Rule) bool { return r.Code == d.Code }); d.Status.Phase != w.Cluster.Status.Phase && !slices.Contains(GroupRules[n].Phases, d.Status.Phase) {
				t.Errorf("%s does not list the phase %s", d.Code, d.Status.Phase)
			}
			to := ""
			if pending := d.Status.PendingTransition(); pending != nil {
				to = pending.To
			}
			if to != tc.to {
				t.Errorf("switches over to %q, want %q", to, tc.to)
			}
			Want(t, d, tc.check)
			// Writing the generation to the other Pods changes no route.
			for _, list := range []*[]Action{&d.First, &d.Actions} {
				*list = slices.DeleteFunc(*list, func(a Action) bool {
					return a.Kind == RecordFailover || a.Kind == LabelPod && a.Role == w.Instance(a.Instance).Pod.Role && a.Routable == w.Instance(a.Instance).Pod.Routable
				})
			}
			does(t, d, tc.does...)
		})
	}
}
