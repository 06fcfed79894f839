package topology

import (
	"errors"
	"slices"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// groupDecision is the decision about a Cluster whose two instances report this view, or none if primary is empty.
func groupDecision(t *testing.T, read *api.Cluster, view protocol.ViewID, primary string) plan.Decision {
	t.Helper()
	s := snapshot.Snapshot{Now: start, NewAttempt: "attempt", Cluster: read.DeepCopy(), Fresh: true}
	s.Cluster.Default()
	g := &protocol.Group{Name: string(read.UID), State: api.MemberOffline}
	executed, err := gtid.Parse(g.Name + ":1-5")
	if err != nil {
		t.Fatal(err)
	}
	for n, name := range []string{"c1-1", "c1-2"} {
		if primary != "" {
			g.State, g.View = api.MemberOnline, view
			g.Members = append(g.Members, protocol.GroupMember{Instance: name, ServerUUID: "uuid-of-" + name, State: api.MemberOnline, Primary: name == primary})
		}
		s.Instances = append(s.Instances, snapshot.Instance{
			Name: name, Ordinal: int32(n + 1), Asked: true, Pod: &snapshot.Pod{Running: true}, Volumes: []snapshot.Volume{{Name: name, Ours: true}},
			Report: &protocol.Report{
				Server: protocol.Server{State: protocol.ServerRunning},
				MySQL:  &protocol.MySQL{ServerUUID: "uuid-of-" + name, Executed: executed, Group: g},
			},
		})
	}
	d := decide.Run(s)
	// The API server has no Pods.
	d.First, d.Actions = nil, slices.DeleteFunc(d.Actions, func(a plan.Action) bool { return a.Kind != plan.ClearGroupRecover })
	return d
}

func TestTheOperatorMirrorsAGroupIntoARealAPIServer(t *testing.T) {
	s := apitest.Start(t)
	operator, err := client.New(s.Operator, client.Options{Scheme: s.Scheme})
	if err != nil {
		t.Fatal(err)
	}
	r := &Reconciler{Client: operator, Live: operator, Events: events.NewFakeRecorder(100)}
	create := func(t *testing.T, mode api.ReplicationMode) (read func() *api.Cluster) {
		t.Helper()
		c := aCluster()
		c.Namespace, c.UID, c.Spec.Replication.Mode = s.Namespace(t), "", mode
		s.Create(t, c)
		t.Cleanup(func() { unmeasure(client.ObjectKeyFromObject(c)) })
		return func() *api.Cluster {
			live := &api.Cluster{}
			if err := s.Client.Get(t.Context(), client.ObjectKeyFromObject(c), live); err != nil {
				t.Fatal(err)
			}
			return live
		}
	}
	pass := func(t *testing.T, c *api.Cluster, view protocol.ViewID, primary string) {
		t.Helper()
		if err := r.carryOut(t.Context(), c, groupDecision(t, c, view, primary)); err != nil {
			t.Fatal(err)
		}
	}

	t.Run("in one conditional write", func(t *testing.T) {
		read := create(t, api.ReplicationGroup)
		pass(t, read(), "1:2", "c1-1")
		old := read()
		pass(t, old, "1:4", "c1-2")
		st := read().Status
		if st.CurrentPrimary != "c1-2" || st.CurrentPrimaryGeneration != 2 || st.CurrentPrimaryServerUUID != "uuid-of-c1-2" || st.TargetPrimary != "c1-2" ||
			st.PromotionGTIDExecuted == "" || st.CurrentPrimaryTimestamp == nil || st.GroupReplication.ViewID != "1:4" {
			t.Errorf("status %+v", st)
		}
		if _, err := r.commit(t.Context(), old, groupDecision(t, old, "1:3", "c1-1")); !apierrors.IsConflict(err) {
			t.Errorf("a decision from an old copy: %v", err)
		}

		pass(t, read(), "", "")
		if st := read().Status; st.GroupReplication.HasQuorum || st.GroupReplication.Restart == nil || st.PendingTransition() == nil {
			t.Errorf("after an outage: %+v", st.GroupReplication)
		}
		pass(t, read(), "2:2", "c1-2")
		pass(t, read(), "2:2", "c1-2")
		settled := read()
		if st := settled.Status; st.CurrentPrimaryGeneration != 3 || st.PrimaryTransition != nil || st.GroupReplication.Restart != nil {
			t.Errorf("after a restart: %+v", st)
		}
		if written, err := r.commit(t.Context(), settled, groupDecision(t, settled, "2:2", "c1-2")); written || err != nil {
			t.Errorf("an idle Cluster: written %t, %v", written, err)
		}
	})

	t.Run("not in another mode", func(t *testing.T) {
		read := create(t, "")
		mirror := func(view protocol.ViewID, primary string) error {
			c := read()
			asGroup := c.DeepCopy()
			asGroup.Spec.Replication.Mode = api.ReplicationGroup
			_, err := r.commit(t.Context(), c, groupDecision(t, asGroup, view, primary))
			return err
		}
		if err := errors.Join(mirror("1:2", "c1-1"), mirror("1:4", "c1-2")); !apierrors.IsInvalid(err) || read().Status.CurrentPrimary == "c1-2" {
			t.Errorf("error %v", err)
		}
	})

	t.Run("and removes only the recover request that it read", func(t *testing.T) {
		read := create(t, api.ReplicationGroup)
		request := func(value string) *api.Cluster {
			before := read()
			c := before.DeepCopy()
			c.Annotations = map[string]string{api.AnnotationGroupRecover: value}
			if err := s.Client.Update(t.Context(), c); err != nil {
				t.Fatal(err)
			}
			if !clusterChanged.Update(event.UpdateEvent{ObjectOld: before, ObjectNew: c}) {
				t.Error("the request causes no reconcile")
			}
			return c
		}
		first := request("first=c1-1")
		second := request("second=c1-1")
		if err := r.do(t.Context(), first, groupDecision(t, first, "1:2", "c1-1").Actions[0]); !errors.Is(err, execute.ErrStale) {
			t.Errorf("removing a replaced request: %v", err)
		}
		pass(t, second, "1:2", "c1-1")
		if left := read().Annotations; len(left) > 0 {
			t.Errorf("annotations %v", left)
		}
	})
}
