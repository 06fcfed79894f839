package cmd

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

// withQuorum is a group of three ONLINE members.
func withQuorum(name string) *api.Cluster {
	c := cluster("a", name)
	c.Spec.Replication.Mode = api.ReplicationGroup
	g := &api.GroupReplicationStatus{GroupName: sourceA, Bootstrapped: true, HasQuorum: true, PrimaryMember: name + "-1", ViewID: "1:3"}
	for _, instance := range c.Status.InstanceNames {
		g.Members = append(g.Members, api.GroupMember{Instance: instance, State: api.MemberOnline, Reachable: true})
	}
	c.Status.GroupReplication = g
	return c
}

// withoutQuorum waits for its first two instances. The primary had three transactions more than the third.
func withoutQuorum(name string) *api.Cluster {
	c := withQuorum(name)
	st := &c.Status
	st.Phase, st.GroupReplication.HasQuorum = api.PhaseBlocked, false
	st.PrimaryTransition = &api.PrimaryTransition{Attempt: "a2", Kind: api.TransitionBootstrap, Generation: 2}
	st.GTIDExecutedByInstance = map[string]string{name + "-1": sourceA + ":1-100"}
	st.GroupReplication.Restart = &api.GroupRestart{
		Attempt: "a2", Awaited: []string{name + "-1", name + "-2"}, Candidate: name + "-3", GTIDSet: sourceA + ":1-97",
	}
	return c
}

func podThatIs(name string, ready corev1.ConditionStatus, role string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name, Labels: map[string]string{api.LabelRole: role}},
		Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}},
	}
}

func TestGroupStatusForProgramsAndOnEveryChange(t *testing.T) {
	w := newWorld(t, withQuorum("c1"))
	text, err := w.call("group", "status", "-o", "json")
	var g view.GroupStatus
	if err != nil || json.Unmarshal([]byte(text), &g) != nil || !g.HasQuorum || len(g.Members) != 3 {
		t.Errorf("%s, %v", text, err)
	}
	var out syncWriter
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.run(ctx, &out, "group", "status", "-w") }()
	out.until(t, "yes (3 of 3 members reachable)")
	w.update("c1", func(c *api.Cluster) { c.Status = withoutQuorum("c1").Status })
	out.until(t, "kubectl cnmsql group recover c1")
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestGroupRecoverShowsTheLossAndWritesWhatWasConfirmed(t *testing.T) {
	w := newWorld(t, withoutQuorum("c1"), podThatIs("c1-2", corev1.ConditionFalse, ""))
	w.terminal, w.in = true, strings.NewReader("y\n")
	out, err := w.call("group", "recover", "--wait=false")
	wantAll(t, out, err, "would restart from c1-3, which has: "+sourceA+":1-97",
		"c1-1: it was the primary; when last seen it also had 3 transactions: "+sourceA+":98-100", "c1-2: its transactions are unknown",
		"mysqld is off", "on c1-1, c1-2? [y/N]", "recovery of c1 without c1-1, c1-2 requested")
	if got := w.get("c1").Annotations[api.AnnotationGroupRecover]; got != "a2=c1-1,c1-2" {
		t.Errorf("annotation %q", got)
	}
}

func TestGroupRecoverWritesNothingThatIsUnconfirmedOrWouldBeRefused(t *testing.T) {
	status := func(change func(*api.ClusterStatus)) func(*world) {
		return func(w *world) { w.update("c1", func(c *api.Cluster) { change(&c.Status) }) }
	}
	meanwhile := func(change func(*world)) func(*world) {
		return func(w *world) {
			w.in = reader(func(p []byte) (int, error) {
				change(w)
				return copy(p, "y"), io.EOF
			})
		}
	}
	ready := func(w *world) {
		if err := w.client.Create(t.Context(), podThatIs("c1-2", corev1.ConditionTrue, "")); err != nil {
			t.Error(err)
		}
	}
	for name, tc := range map[string]struct {
		change func(*world)
		says   string
	}{
		"a quorum":              {status(func(st *api.ClusterStatus) { *st = withQuorum("c1").Status }), "has quorum"},
		"no restart":            {status(func(st *api.ClusterStatus) { st.PrimaryTransition = nil }), "is not waiting for any instance"},
		"no status":             {status(func(st *api.ClusterStatus) { st.GroupReplication = nil }), "is not waiting for any instance"},
		"no candidate":          {status(func(st *api.ClusterStatus) { st.GroupReplication.Restart.Candidate = "" }), "no instance can start the group"},
		"a Ready Pod":           {ready, "c1-2 does not answer, but its Pod is Ready"},
		"no terminal":           {func(w *world) { w.terminal = false }, "add --yes"},
		"no":                    {func(w *world) { w.in = strings.NewReader("n\n") }, "not confirmed"},
		"a Pod becomes Ready":   {meanwhile(ready), "its Pod is Ready"},
		"an instance answers":   {meanwhile(status(func(st *api.ClusterStatus) { st.GroupReplication.Restart.Awaited = []string{"c1-1"} })), "changed after the loss was shown"},
		"the candidate changes": {meanwhile(status(func(st *api.ClusterStatus) { st.GroupReplication.Restart.GTIDSet = "" })), "changed after the loss was shown"},
	} {
		w := newWorld(t, withoutQuorum("c1"))
		w.terminal, w.in = true, strings.NewReader("y\n")
		tc.change(w)
		if _, err := w.call("group", "recover"); err == nil || !strings.Contains(err.Error(), tc.says) || len(w.get("c1").Annotations) > 0 {
			t.Errorf("%s: %v, annotations %v", name, err, w.get("c1").Annotations)
		}
	}
}

func TestGroupRecoverReportsTheOutcome(t *testing.T) {
	accept := func(st *api.ClusterStatus) {
		st.GroupReplication.Excluded = []api.ExcludedMember{{Instance: "c1-1"}, {Instance: "c1-2"}}
	}
	restart := func(st *api.ClusterStatus) { st.CurrentPrimary, st.CurrentPrimaryGeneration = "c1-3", 2 }
	for name, tc := range map[string]struct {
		steps []func(*api.ClusterStatus)
		event string
		exit  int
		says  string
	}{
		"accepted":          {steps: []func(*api.ClusterStatus){accept, restart}, says: "the group has restarted without c1-1, c1-2; its primary is c1-3"},
		"all answered":      {steps: []func(*api.ClusterStatus){restart}, says: "no instance is excluded; its primary is c1-3"},
		"the start hangs":   {steps: []func(*api.ClusterStatus){accept}, exit: ExitTimeUp, says: "the operator accepted the request"},
		"refused":           {event: "c1-2 sees a majority", exit: ExitFailed, says: "the operator refused: c1-2 sees a majority"},
		"removed by a user": {exit: ExitFailed, says: "refused or removed"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, withoutQuorum("c1"), podThatIs("c1-3", corev1.ConditionTrue, api.RolePrimary))
				for n, step := range tc.steps {
					time.AfterFunc(time.Duration(1+10*n)*time.Second, func() { w.update("c1", func(c *api.Cluster) { step(&c.Status) }) })
				}
				if len(tc.steps) != 1 || tc.exit != 0 {
					time.AfterFunc(5*time.Second, func() { w.answerRecovery(tc.event) })
				}
				out, err := w.call("group", "recover", "--yes")
				if err != nil {
					out = err.Error()
				}
				if ExitCode(err) != tc.exit || !strings.Contains(out, tc.says) {
					t.Errorf("exit %d: %s", ExitCode(err), out)
				}
			})
		})
	}
}

// answerRecovery removes the annotation, as the operator does, and records the refusal if there is one.
func (w *world) answerRecovery(refusal string) {
	c := w.get("c1")
	c.Annotations = nil
	if err := w.client.Update(context.Background(), c); err != nil {
		w.t.Error(err)
	}
	err := w.client.Create(context.Background(), &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "e"}, InvolvedObject: corev1.ObjectReference{UID: c.UID},
		Reason: api.EventGroupRecoverRefused, Message: refusal, LastTimestamp: metav1.Now(),
	})
	if err != nil {
		w.t.Error(err)
	}
}

func TestVerbsKnowAGroup(t *testing.T) {
	same := func(*api.Cluster) {}
	lost := func(c *api.Cluster) { c.Status = withoutQuorum("c1").Status }
	recovering := func(c *api.Cluster) { c.Status.GroupReplication.Members[2].State = api.MemberRecovering }
	fenced := func(names string) func(*api.Cluster) {
		return func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationFencing: names} }
	}
	excluded := func(c *api.Cluster) { c.Status.GroupReplication.Excluded = []api.ExcludedMember{{Instance: "c1-3"}} }
	for _, tc := range []struct {
		line    string
		change  func(*api.Cluster)
		refused bool
		says    string
	}{
		{"promote 3", same, false, "switchover of c1 to c1-3 requested"},
		{"promote 3", recovering, true, "it is not an ONLINE member"},
		{"promote 3", lost, true, "the group has no quorum"},
		{"fence on 2", same, false, "fencing requested"},
		{"fence on 2", recovering, true, "only c1-1 would stay ONLINE"},
		{"fence on 2", fenced("c1-3"), true, "only c1-1 would stay ONLINE"},
		{"fence on 1", fenced("c1-2,c1-3"), true, "c1-1 is the last ONLINE member"},
		{"fence on 3", lost, true, "its restart waits for fenced instances"},
		{"reinit 3 --yes", excluded, false, "The group was recovered without it"},
	} {
		c := withQuorum("c1")
		tc.change(c)
		out, err := newWorld(t, c).call(strings.Fields(tc.line)...)
		if err != nil {
			out += err.Error()
		}
		if (err != nil) != tc.refused || !strings.Contains(out, tc.says) {
			t.Errorf("%s: %s, want %q", tc.line, out, tc.says)
		}
	}
}

func TestARecoveredClusterGetsItsOwnGroupName(t *testing.T) {
	source := storedCluster()
	source.Spec.Replication = api.ReplicationConfiguration{
		Mode: api.ReplicationGroup, GroupReplication: &api.GroupReplicationConfiguration{GroupName: sourceA, Consistency: api.ConsistencyAfter},
	}
	c, _, err := recoveredCluster(source, "c2", api.RecoveryConfiguration{})
	if err != nil || *c.Spec.Replication.GroupReplication != (api.GroupReplicationConfiguration{Consistency: api.ConsistencyAfter}) {
		t.Errorf("%+v, %v", c, err)
	}
}

// liveGroup is a healthy group of three, seen by a user who may not read Leases.
func liveGroup(t *testing.T) *live {
	t.Helper()
	l := newLive(t)
	l.forbidden = []string{"Lease"}
	l.change(func(c *api.Cluster) {
		c.Spec.Replication.Mode, c.Status.GroupReplication = api.ReplicationGroup, withQuorum("c1").Status.GroupReplication
		c.Status.GroupReplication.Admitted = c.Status.InstanceNames
	})
	members := []protocol.GroupMember{
		{Instance: "c1-1", ServerUUID: sourceA, State: api.MemberOnline, Version: "9.7.0", Primary: true},
		{Instance: "c1-2", ServerUUID: sourceC, State: api.MemberOnline, Version: "9.7.0"},
		{Instance: "c1-3", ServerUUID: sourceB, State: api.MemberOnline, Version: "9.7.0"},
	}
	for _, m := range members {
		server := l.reports[m.Instance].MySQL
		server.ServerUUID, server.Replication = m.ServerUUID, nil
		server.Group = &protocol.Group{Name: sourceA, State: m.State, View: "1:3", Members: members}
	}
	return l
}

func TestExplainShowsTheGroupAndReadsNoLease(t *testing.T) {
	l := liveGroup(t)
	out, _, err := l.call("explain")
	wantAll(t, out, err, "Group    a majority agrees on view 1:3", "MEMBER", "ONLINE")
	if strings.Contains(out, "Lease") || strings.Contains(out, "LAG") {
		t.Errorf("it shows what a group does not have:\n%s", out)
	}
	out, _, err = l.call("explain", "failover")
	wantAll(t, out, err, "c1-3 would be promoted if c1-1 fails now")
	l.in = l.must("debug", "snapshot")
	if e := l.explained("--file", "-"); e.Group != l.explained().Group {
		t.Errorf("from a snapshot: %s", e.Group)
	}
}

func TestAcceptLossChoosesBetweenStoppedMembers(t *testing.T) {
	l := liveGroup(t)
	l.forbidden = nil
	if _, err := l.accept(agree, "2"); err == nil || len(l.stored().Annotations) > 0 {
		t.Errorf("with quorum: %v, annotations %v", err, l.stored().Annotations)
	}
	l.holds("c1-2", sourceC, sourceA+":1-102")
	l.holds("c1-3", sourceB, sourceA+":1-100:103")
	for _, r := range l.reports {
		r.MySQL.ReadOnly, r.MySQL.SuperReadOnly, r.MySQL.Group = true, true, &protocol.Group{Name: sourceA, State: api.MemberOffline}
		r.Membership = &protocol.Membership{Bootstrap: &protocol.BootstrapAnswer{Attempt: "a2", Outcome: protocol.BootstrapStopped, Held: r.MySQL.Executed}}
	}
	l.change(func(c *api.Cluster) {
		st := &c.Status
		st.Phase, st.PrimaryTransition, st.GroupReplication.HasQuorum = api.PhaseBlocked, withoutQuorum("c1").Status.PrimaryTransition, false
	})
	out, err := l.accept(agree, "2")
	wantAll(t, out, err, "Promoting c1-2 loses 1 transaction: "+sourceA+":103", "c1-3 will be marked as diverged")
	if got := l.stored().Annotations[api.AnnotationAcceptLoss]; got != "c1-2="+sourceA+":103" {
		t.Errorf("annotation %q", got)
	}
	l.silence("c1-1")
	out, err = l.accept(agree, "2", "--wait", "--timeout", "1s")
	wantAll(t, out, err, "The group still waits for c1-1", "group recover c1")
}
