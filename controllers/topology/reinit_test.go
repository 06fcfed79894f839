package topology

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// aClaim returns an instance's PVC, with a UID.
func aClaim(instance, uid string) *corev1.PersistentVolumeClaim {
	claim := objects.PVCs(aCluster(), instance)[0]
	claim.UID = types.UID(uid)
	return claim
}

// replicated returns a healthy Cluster of two instances, with a request to re-clone the second.
func replicated(t *testing.T) *bench {
	t.Helper()
	c := aCluster()
	c.Annotations = map[string]string{api.AnnotationReinit: "c1-2"}
	c.Status.CurrentPrimary, c.Status.TargetPrimary, c.Status.CurrentPrimaryGeneration = "c1-1", "c1-1", 1
	c.Status.InstanceNames, c.Status.LatestGeneratedNode = []string{"c1-1", "c1-2"}, 2
	b := newBench(t, c, aPod("c1-1"), aPod("c1-2"), aClaim("c1-1", "claim-1"), aClaim("c1-2", "claim-2"), aLease("c1-1/pod-c1-1"))
	b.say = decide.Run
	said := func(name string, m *protocol.MySQL) *protocol.Report {
		return &protocol.Report{Instance: name, PodUID: "pod-" + name, Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Generation: 1}, MySQL: m}
	}
	b.instances.reports = map[string]*protocol.Report{
		"c1-1": said("c1-1", &protocol.MySQL{ServerUUID: "3e11fa47-71ca-11e1-9e33-c80aa9429562"}),
		"c1-2": said("c1-2", &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: &protocol.Replication{
			SourceHost: "c1-1.shop.svc", IORunning: true, Connected: true, SQLRunning: true,
		}}),
	}
	return b
}

func (b *bench) cluster() *api.Cluster {
	b.t.Helper()
	c := &api.Cluster{}
	if err := b.Live.Get(b.t.Context(), shop, c); err != nil {
		b.t.Fatal(err)
	}
	return c
}

func (b *bench) claim(name string) *corev1.PersistentVolumeClaim {
	b.t.Helper()
	claim := &corev1.PersistentVolumeClaim{}
	if err := b.Live.Get(b.t.Context(), client.ObjectKey{Namespace: "shop", Name: name}, claim); err != nil {
		b.t.Fatal(err)
	}
	return claim
}

func TestReinitRunsOnceDespiteCrashAtEveryWrite(t *testing.T) {
	whole := &mortal{}
	replicated(t).runPasses(whole, 8)
	if whole.grace == nil || *whole.grace != 10 {
		t.Errorf("the Pod may take %v s", whole.grace)
	}
	for dies := range whole.writes + 2 {
		b, m := replicated(t), &mortal{dies: dies}
		b.runPasses(m, 10)
		if !slices.Equal(m.deleted, []string{"pod-c1-2", "claim-2"}) {
			t.Errorf("crash at write %d: deleted %q", dies, m.deleted)
		}
		c := b.cluster()
		if _, asked := c.Annotations[api.AnnotationReinit]; asked || c.Status.Reinit != nil {
			t.Errorf("crash at write %d: annotations %v, remembered %+v", dies, c.Annotations, c.Status.Reinit)
		}
		if pod, claim := b.pod("c1-2"), b.claim("c1-2"); pod.UID == "pod-c1-2" || claim.UID == "claim-2" {
			t.Errorf("crash at write %d: Pod %s, claim %s", dies, pod.UID, claim.UID)
		}
		if b.claim("c1-1").UID != "claim-1" || b.pod("c1-1").UID != "pod-c1-1" {
			t.Errorf("crash at write %d: the primary was touched", dies)
		}
	}
}

func TestReinitIsCommittedBeforeDeletions(t *testing.T) {
	b := replicated(t)
	b.must()
	writes := b.Taken()
	status := slices.Index(writes, "patch status *v1alpha1.Cluster c1")
	for _, deletion := range []string{"delete *v1.Pod c1-2", "delete *v1.PersistentVolumeClaim c1-2"} {
		if at := slices.Index(writes, deletion); at < status || status < 0 {
			t.Errorf("%q", writes)
		}
	}
}

// The API server may reject what the current spec requires. The instance then keeps running, with its data, until that
// is fixed.
func TestReinitWaitsWhileReplacementIsRejected(t *testing.T) {
	b := replicated(t)
	b.DryRun = apierrors.NewInvalid(corev1.SchemeGroupVersion.WithKind("Pod").GroupKind(), "c1-2", field.ErrorList{
		field.Invalid(field.NewPath("spec", "affinity"), "", "unknown operator"),
	})
	b.must()
	b.must()
	if b.Tried != 1 {
		t.Errorf("the API server was asked %d times in a moment", b.Tried)
	}
	c := b.cluster()
	if b.pod("c1-2").UID != "pod-c1-2" || b.claim("c1-2").UID != "claim-2" || c.Status.Reinit != nil || c.Annotations[api.AnnotationReinit] == "" {
		t.Fatalf("the re-clone has started: %+v", c.Status.Reinit)
	}
	for _, word := range []string{"could not be recreated", "refuses to create its Pod", "unknown operator", "correct spec.affinity"} {
		if !strings.Contains(c.Status.PhaseReason, word) {
			t.Errorf("the status lacks %q: %s", word, c.Status.PhaseReason)
		}
	}
	// The quota's usage includes the current Pod.
	b.DryRun = apierrors.NewForbidden(corev1.Resource("pods"), "c1-2", errors.New("exceeded quota: small"))
	b.clock = b.clock.Add(nextPodHolds)
	b.must()
	if b.cluster().Status.Reinit == nil {
		t.Error("the re-clone has not started")
	}
}

func TestOnlyPVCsListedInStatusAreDeleted(t *testing.T) {
	remembered := func(uid string) []api.ReinitStatus {
		return []api.ReinitStatus{{Instance: "c1-2", Claims: []api.DiscardedClaim{{Name: "c1-2", UID: uid}}}}
	}
	named := remembered("claim-2")
	for name, tc := range map[string]struct {
		remembered []api.ReinitStatus
		action     plan.Action
		first      bool
		deleted    bool
	}{
		"no request":                {nil, plan.Action{Instance: "c1-2", Volume: "c1-2", VolumeUID: "claim-2"}, false, false},
		"another claim":             {named, plan.Action{Instance: "c1-1", Volume: "c1-1", VolumeUID: "claim-1"}, false, false},
		"another of that name":      {named, plan.Action{Instance: "c1-2", Volume: "c1-2", VolumeUID: "claim-1"}, false, false},
		"for another instance":      {named, plan.Action{Instance: "c1-1", Volume: "c1-2", VolumeUID: "claim-2"}, false, false},
		"without a UID":             {remembered(""), plan.Action{Instance: "c1-2", Volume: "c1-2"}, false, false},
		"before it is written":      {named, plan.Action{Instance: "c1-2", Volume: "c1-2", VolumeUID: "claim-2"}, true, false},
		"the one that is named":     {named, plan.Action{Instance: "c1-2", Volume: "c1-2", VolumeUID: "claim-2"}, false, true},
		"named, and replaced since": {remembered("before"), plan.Action{Instance: "c1-2", Volume: "c1-2", VolumeUID: "before"}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := replicated(t)
			tc.action.Kind = plan.DeleteVolume
			b.say = func(s snapshot.Snapshot) plan.Decision {
				d := plan.Decision{Status: *s.Cluster.Status.DeepCopy(), Actions: []plan.Action{tc.action}}
				if d.Status.Reinit = tc.remembered; tc.first {
					d.First, d.Actions = d.Actions, nil
				}
				return d
			}
			_, err := b.reconcile()
			claims := &corev1.PersistentVolumeClaimList{}
			if err := b.Live.List(t.Context(), claims); err != nil {
				t.Fatal(err)
			}
			if (len(claims.Items) == 1) != tc.deleted {
				t.Errorf("%d claims are left, %v", len(claims.Items), err)
			}
		})
	}
}

// Even with a defect in the rules, the API server is checked at the time of the deletion.
func TestOnlyNeverBoundPVCIsRecreated(t *testing.T) {
	for name, tc := range map[string]struct {
		change  func(*corev1.PersistentVolumeClaim)
		first   bool
		deleted bool
	}{
		"one that waits for its volume":     {func(*corev1.PersistentVolumeClaim) {}, false, true},
		"one that has it":                   {func(c *corev1.PersistentVolumeClaim) { c.Spec.VolumeName, c.Status.Phase = "pv", corev1.ClaimBound }, false, false},
		"one that is about to be bound":     {func(c *corev1.PersistentVolumeClaim) { c.Spec.VolumeName = "pv" }, false, false},
		"one that has lost it":              {func(c *corev1.PersistentVolumeClaim) { c.Spec.VolumeName, c.Status.Phase = "pv", corev1.ClaimLost }, false, false},
		"one of which nothing is known yet": {func(c *corev1.PersistentVolumeClaim) { c.Status.Phase = "" }, false, false},
		"another of its name":               {func(c *corev1.PersistentVolumeClaim) { c.UID = "claim-0" }, false, false},
		"a foreign one":                     {func(c *corev1.PersistentVolumeClaim) { c.OwnerReferences[0].UID = "uid-before" }, false, false},
		"one before the status is written":  {func(*corev1.PersistentVolumeClaim) {}, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			claim := aClaim("c1-1", "claim-1")
			claim.Status.Phase = corev1.ClaimPending
			tc.change(claim)
			b := newBench(t, aCluster(), claim)
			b.say = func(s snapshot.Snapshot) plan.Decision {
				d := plan.Decision{Status: *s.Cluster.Status.DeepCopy(), Actions: []plan.Action{{Kind: plan.DeleteUnbound, Instance: "c1-1", Volume: "c1-1", VolumeUID: "claim-1"}}}
				if tc.first {
					d.First, d.Actions = d.Actions, nil
				}
				return d
			}
			_, err := b.reconcile()
			left := &corev1.PersistentVolumeClaimList{}
			if err := b.Live.List(t.Context(), left); err != nil {
				t.Fatal(err)
			}
			if (len(left.Items) == 0) != tc.deleted {
				t.Errorf("%d claims are left, %v", len(left.Items), err)
			}
		})
	}
}

// A storage class that does not exist can be corrected. The pending PVC holds no data, and is recreated.
func TestPendingPVCIsRecreatedAfterClassChange(t *testing.T) {
	c := aCluster()
	c.Spec.Storage.StorageClass = new("fsat")
	c.Status.InstanceNames, c.Status.LatestGeneratedNode = []string{"c1-1"}, 1
	c.Status.PrimaryTransition = &api.PrimaryTransition{Attempt: "a", Kind: api.TransitionBootstrap, To: "c1-1", Generation: 1}
	claim := objects.PVCs(c, "c1-1")[0]
	claim.UID, claim.Status.Phase = "claim-1", corev1.ClaimPending
	b := newBench(t, c, claim, aLease(""))
	b.say = decide.Run
	b.must() // creates the Pod
	b.Taken()
	b.must()
	if claim := b.claim("c1-1"); claim.UID != "claim-1" {
		t.Fatalf("the PVC was needlessly recreated: %q", b.Taken())
	}

	now := b.cluster()
	now.Spec.Storage.StorageClass = new("fast")
	if err := b.Server.Client.Update(t.Context(), now); err != nil {
		t.Fatal(err)
	}
	b.Taken()
	for range 3 {
		b.must()
	}
	if claim := b.claim("c1-1"); *claim.Spec.StorageClassName != "fast" {
		t.Errorf("class %s", *claim.Spec.StorageClassName)
	}
	if got := b.takeEvents(); !slices.ContainsFunc(got, func(e string) bool {
		return strings.Contains(e, "recreating PVC c1-1 from the current spec")
	}) {
		t.Errorf("events %q", got)
	}
}

func TestReinitAnnotationIsRewrittenOnlyIfUnchanged(t *testing.T) {
	for _, tc := range []struct{ there, read, next, want string }{
		{"c1-2,c1-3", "c1-2,c1-3", "c1-3", "c1-3"},
		{"c1-2", "c1-2", "", ""},
		{"c1-2,c1-3", "c1-2", "", "c1-2,c1-3"},
		{"", "c1-2", "", ""},
	} {
		c := aCluster()
		if c.Annotations = map[string]string{"other": "x"}; tc.there != "" {
			c.Annotations[api.AnnotationReinit] = tc.there
		}
		b := newBench(t, c)
		b.does("", plan.Action{Kind: plan.RewriteReinit, Instance: "c1", Value: tc.read, Next: tc.next})
		if _, err := b.reconcile(); err != nil && tc.there == tc.read {
			t.Errorf("%+v: %v", tc, err)
		}
		now := b.cluster()
		if got := now.Annotations[api.AnnotationReinit]; got != tc.want || now.Annotations["other"] != "x" {
			t.Errorf("%+v: %v", tc, now.Annotations)
		}
	}
}

func TestMissingPermissionIsReported(t *testing.T) {
	b := replicated(t)
	why := forbidden(`User "operator" cannot delete resource "persistentvolumeclaims" in API group ""`)
	b.must()
	b.Taken()
	b.does("", plan.Action{Kind: plan.DeleteVolume, Instance: "c1-1", Volume: "c1-1", VolumeUID: "claim-1"})
	decide := b.say
	b.say = func(s snapshot.Snapshot) plan.Decision {
		d := decide(s)
		d.Status.Reinit = []api.ReinitStatus{{Instance: "c1-1", Claims: []api.DiscardedClaim{{Name: "c1-1", UID: "claim-1"}}}}
		return d
	}
	b.Fail("c1-1", why)
	b.must()
	b.clock = b.clock.Add(refusalShown)
	b.must()
	if got, _ := b.r.refusals.shown(shop, "c1-1"); !strings.Contains(got, "refuses to delete its PVC c1-1") || !strings.Contains(got, "grant the operator that permission by reapplying its manifests") {
		t.Errorf("refusal %q", got)
	}
}
