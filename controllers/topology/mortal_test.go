package topology

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// mortal is an operator that crashes at one of its writes. That write and all later ones of the pass are lost.
type mortal struct {
	mu           sync.Mutex // a pass patches Pods concurrently
	dies, writes int
	dead         bool
	// deleted lists the UIDs of the deleted objects, in order. grace is the Pods' grace period.
	deleted []string
	grace   *int64
	// between runs after each pass, unless it is nil.
	between func()
}

var errDead = errors.New("the operator has crashed")

func (m *mortal) write(do func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.writes++; m.writes == m.dies {
		m.dead = true
	}
	if m.dead {
		return errDead
	}
	return do()
}

// runPasses runs passes, each with a new operator that has no state from the earlier ones.
func (b *bench) runPasses(m *mortal, passes int) {
	b.t.Helper()
	inner, ok := b.Server.Client.(client.WithWatch)
	if !ok {
		b.t.Fatal("no client that watches")
	}
	through := interceptor.NewClient(inner, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			return m.write(func() error {
				o.SetUID(types.UID(fmt.Sprintf("made-by-write-%d", m.writes)))
				return c.Create(ctx, o, opts...)
			})
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			return m.write(func() error {
				options := (&client.DeleteOptions{}).ApplyOptions(opts)
				err := c.Delete(ctx, o, opts...)
				if _, pod := o.(*corev1.Pod); pod {
					m.grace = options.GracePeriodSeconds
					delete(b.instances.reports, o.GetName())
				}
				if err == nil {
					m.deleted = append(m.deleted, string(*options.Preconditions.UID))
				}
				return err
			})
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			return m.write(func() error { return c.Patch(ctx, o, p, opts...) })
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
			return m.write(func() error { return c.Update(ctx, o, opts...) })
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			return m.write(func() error { return c.SubResource(sub).Patch(ctx, o, p, opts...) })
		},
	})
	for range passes {
		b.r = &Reconciler{
			Client: through, Live: b.Live, Secrets: b.Live, Instances: b.instances, Events: b.events,
			Decide: b.r.Decide, Now: b.r.Now, NewAttempt: b.r.NewAttempt,
		}
		m.dead = false
		if _, err := b.reconcile(); err != nil && !errors.Is(err, errDead) {
			b.t.Fatal(err)
		}
		b.takeEvents()
		if m.between != nil {
			m.between()
		}
	}
}

// uuids are the server UUIDs of c1-1 and c1-2.
var uuids = map[string]string{"c1-1": "3e11fa47-71ca-11e1-9e33-c80aa9429562", "c1-2": "4e11fa47-71ca-11e1-9e33-c80aa9429562"}

// ofTwo returns a healthy Cluster of two instances. Its managers carry out a change of primary, one step after each
// pass.
func ofTwo(t *testing.T) *bench {
	t.Helper()
	c := aCluster()
	c.Status.InstanceNames, c.Status.LatestGeneratedNode, c.Status.EstablishedAt = []string{"c1-1", "c1-2"}, 2, new(metav1.NewTime(start.Add(-time.Hour)))
	c.Status.CurrentPrimary, c.Status.TargetPrimary, c.Status.CurrentPrimaryGeneration, c.Status.CurrentPrimaryServerUUID = "c1-1", "c1-1", 1, uuids["c1-1"]
	one, two := aPod("c1-1"), aPod("c1-2")
	one.Labels[api.LabelRole], two.Labels[api.LabelRole] = api.RolePrimary, api.RoleReplica
	b := newBench(t, c, one, two, aClaim("c1-1", "claim-1"), aClaim("c1-2", "claim-2"), aLease("c1-1/pod-c1-1"))
	b.say = decide.Run
	b.instances.reports = map[string]*protocol.Report{}
	b.serve("c1-1", 1)
	b.instances.answers = b.instances.reports
	return b
}

// serve makes an instance the primary, and the other its replica.
func (b *bench) serve(primary string, generation int64) {
	executed, err := gtid.Parse(uuids["c1-1"] + ":1-9")
	if err != nil {
		b.t.Fatal(err)
	}
	for name, uuid := range uuids {
		m := &protocol.MySQL{ServerUUID: uuid, Executed: executed}
		r := &protocol.Report{Instance: name, PodUID: "pod-" + name, Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Generation: generation}, MySQL: m, Preflight: &protocol.Preflight{}}
		if name != primary {
			m.ReadOnly, m.SuperReadOnly = true, true
			m.Replication = &protocol.Replication{SourceHost: primary + ".shop.svc", IORunning: true, Connected: true, SQLRunning: true}
		}
		b.instances.reports[name] = r
	}
}

func (b *bench) lease(change func(*coordinationv1.Lease)) *coordinationv1.Lease {
	b.t.Helper()
	l := &coordinationv1.Lease{}
	if err := b.Live.Get(b.t.Context(), client.ObjectKey{Namespace: "shop", Name: aCluster().LeaseName()}, l); err != nil {
		b.t.Fatal(err)
	}
	if change != nil {
		change(l)
		if err := b.Server.Update(b.t.Context(), l); err != nil {
			b.t.Fatal(err)
		}
	}
	return l
}

// play runs one step of the managers: the old primary releases the lease, then the new one acquires it and claims the
// role.
func (b *bench) play() {
	b.t.Helper()
	c := b.cluster()
	t := c.Status.PendingTransition()
	if t == nil || t.To == "" {
		return
	}
	if from := b.instances.reports[t.From]; from.MySQL.Writable() {
		from.MySQL.ReadOnly, from.MySQL.SuperReadOnly = true, true
		b.lease(func(l *coordinationv1.Lease) {
			l.Spec.HolderIdentity = nil
			l.Annotations = map[string]string{api.AnnotationHandoffGTID: from.MySQL.Executed.String(), api.AnnotationHandoffAttempt: t.Attempt}
		})
		return
	}
	b.lease(func(l *coordinationv1.Lease) { l.Spec.HolderIdentity = new(t.To + "/pod-" + t.To) })
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration, c.Status.CurrentPrimaryServerUUID = t.To, t.Generation, uuids[t.To]
	if err := b.Server.Status().Update(b.t.Context(), c); err != nil {
		b.t.Fatal(err)
	}
	b.serve(t.To, t.Generation)
}

// A change of primary completes even if the operator that began it crashes at any of its writes.
func TestPrimaryChangeSurvivesCrashAtEveryWrite(t *testing.T) {
	for name, begin := range map[string]func(*bench){
		"a switchover": func(b *bench) {
			c := b.cluster()
			c.Status.TargetPrimary = "c1-2"
			if err := b.Server.Status().Update(b.t.Context(), c); err != nil {
				b.t.Fatal(err)
			}
		},
		"a failover": func(b *bench) {
			r := b.instances.reports["c1-1"]
			r.Server.State, r.MySQL = protocol.ServerDown, nil
			b.lease(func(l *coordinationv1.Lease) { l.Spec.HolderIdentity = nil })
		},
	} {
		run := func(dies int) *mortal {
			b, m := ofTwo(t), &mortal{dies: dies}
			begin(b)
			m.between = func() {
				b.play()
				if one, two := b.pod("c1-1").Labels[api.LabelRole], b.pod("c1-2").Labels[api.LabelRole]; one == api.RolePrimary && two == api.RolePrimary {
					t.Errorf("%s, crash at write %d: two Pods have the primary's label", name, dies)
				}
			}
			b.runPasses(m, 12)
			c := b.cluster()
			if s := c.Status; s.CurrentPrimary != "c1-2" || s.CurrentPrimaryGeneration != 2 || s.PrimaryTransition != nil || s.TargetPrimary != "c1-2" {
				t.Errorf("%s, crash at write %d: %s in generation %d, transition %+v, target %s: %s",
					name, dies, s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PrimaryTransition, s.TargetPrimary, s.PhaseReason)
			}
			if one, two := b.pod("c1-1").Labels[api.LabelRole], b.pod("c1-2").Labels[api.LabelRole]; one != api.RoleReplica || two != api.RolePrimary {
				t.Errorf("%s, crash at write %d: c1-1 has the label %q, c1-2 %q", name, dies, one, two)
			}
			if recorded := c.Status.LastFailoverTarget == "c1-2" && c.Annotations[api.AnnotationLastFailoverTarget] == "c1-2"; recorded != (name == "a failover") {
				t.Errorf("%s, crash at write %d: recorded as a failover: %t", name, dies, recorded)
			}
			return m
		}
		whole := run(0)
		if whole.writes < 5 {
			t.Fatalf("%s takes %d writes", name, whole.writes)
		}
		t.Logf("%s takes %d writes", name, whole.writes)
		for dies := range whole.writes {
			run(dies + 1)
		}
	}
}
