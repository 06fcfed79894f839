package scope

import (
	"maps"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
)

func TestCacheHoldsOnlyLabelledObjects(t *testing.T) {
	options, err := Cache()
	if err != nil {
		t.Fatal(err)
	}
	foreign, ours := labels.Set{"app": "foreign"}, labels.Set{api.LabelCluster: "c1"}
	if by := options.DefaultLabelSelector; by.Matches(foreign) || !by.Matches(ours) {
		t.Errorf("everything is restricted to %v", by)
	}
	for o, by := range options.ByObject {
		switch o.(type) {
		case *api.Cluster, *corev1.Node, *api.Backup, *api.ScheduledBackup, *api.Restore,
			*api.Database, *api.DatabaseUser, *api.ImageCatalog, *api.ClusterImageCatalog:
			if !by.Label.Matches(foreign) {
				t.Errorf("%T is restricted to %v", o, by.Label)
			}
		default:
			t.Errorf("every %T is cached", o)
		}
	}
}

// A node's status is large and changes constantly.
func TestCachedNodeKeepsOnlyItsCordon(t *testing.T) {
	n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", ResourceVersion: "7"}, Spec: corev1.NodeSpec{Unschedulable: true, ProviderID: "x"}}
	n.Status.Images = []corev1.ContainerImage{{Names: []string{"mysql"}}}
	kept, err := cordon(n)
	if err != nil {
		t.Fatal(err)
	}
	got, _ := kept.(*corev1.Node)
	if got.Name != "n1" || got.ResourceVersion != "7" || !got.Spec.Unschedulable || got.Status.Images != nil || got.Spec.ProviderID != "" {
		t.Errorf("kept %+v", got)
	}
}

// A kind with its own list of namespaces would ignore the default list, so none may have one.
func TestCacheIsLimitedToItsNamespaces(t *testing.T) {
	options, err := Cache("shop", "till")
	if err != nil {
		t.Fatal(err)
	}
	if got := slices.Sorted(maps.Keys(options.DefaultNamespaces)); !slices.Equal(got, []string{"shop", "till"}) {
		t.Errorf("it watches %v", got)
	}
	for namespace, config := range options.DefaultNamespaces {
		if config.LabelSelector != nil || config.FieldSelector != nil {
			t.Errorf("not everything of %s: %+v", namespace, config)
		}
	}
	for o, by := range options.ByObject {
		if by.Namespaces != nil {
			t.Errorf("%T is watched in %v", o, by.Namespaces)
		}
	}
	if all, err := Cache(); err != nil || all.DefaultNamespaces != nil {
		t.Errorf("without namespaces it is limited to %v, %v", all.DefaultNamespaces, err)
	}
}

func TestCachedSecretKeepsOnlyItsIdentity(t *testing.T) {
	m := SecretMetadata()
	m.Name, m.Namespace, m.ResourceVersion, m.UID = "mine", "shop", "7", "uid"
	m.Annotations = map[string]string{"kubectl.kubernetes.io/last-applied-configuration": "the content again"}
	m.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "kubectl"}}
	kept, err := identity(m)
	if err != nil {
		t.Fatal(err)
	}
	got, _ := kept.(*metav1.PartialObjectMetadata)
	if got.Annotations != nil || got.ManagedFields != nil || got.Name != "mine" || got.ResourceVersion != "7" || got.UID != "uid" {
		t.Errorf("kept %+v", got)
	}
}

func TestChangedPassesOnlyWatchedChanges(t *testing.T) {
	old := &api.Cluster{ObjectMeta: metav1.ObjectMeta{UID: "uid", Generation: 1, ResourceVersion: "1"}}
	for _, tc := range []struct {
		name   string
		change func(*api.Cluster)
		wakes  bool
	}{
		{"an unwatched status field", func(c *api.Cluster) { c.Status.GTIDExecutedByInstance = map[string]string{"c1-1": "x"} }, false},
		{"a condition", func(c *api.Cluster) { c.Status.Conditions = []metav1.Condition{{Type: "Ready"}} }, false},
		{"an annotation", func(c *api.Cluster) { c.Annotations = map[string]string{"a": "b"} }, false},
		{"the spec", func(c *api.Cluster) { c.Generation = 2 }, true},
		{"the instances", func(c *api.Cluster) { c.Status.InstanceNames = []string{"c1-1"} }, true},
		{"the primary", func(c *api.Cluster) { c.Status.CurrentPrimary = "c1-1" }, true},
		{"a change of primary", func(c *api.Cluster) { c.Status.PrimaryTransition = &api.PrimaryTransition{To: "c1-1"} }, true},
		{"another Cluster of the name", func(c *api.Cluster) { c.UID = "other" }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			after := old.DeepCopy()
			after.ResourceVersion = "2"
			tc.change(after)
			if got := Changed(Members).Update(event.UpdateEvent{ObjectOld: old, ObjectNew: after}); got != tc.wakes {
				t.Errorf("wakes: %v", got)
			}
		})
	}
}

func TestDeletedPassesOnlyDeletions(t *testing.T) {
	if Deleted.Create(event.CreateEvent{}) || Deleted.Update(event.UpdateEvent{}) || Deleted.Generic(event.GenericEvent{}) {
		t.Error("an event other than a deletion passes")
	}
	if !Deleted.Delete(event.DeleteEvent{}) {
		t.Error("a deletion does not pass")
	}
}

func TestClusterIsReadWithItsDefaults(t *testing.T) {
	s := fakeapi.New(t, &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1"}})
	c, err := Cluster(t.Context(), s, client.ObjectKey{Namespace: "shop", Name: "c1"})
	if err != nil || c.Spec.ImageName != api.DefaultImageName || c.Spec.Bootstrap.InitDB == nil {
		t.Errorf("%+v %v", c, err)
	}
	if c, err := Cluster(t.Context(), s, client.ObjectKey{Namespace: "shop", Name: "gone"}); c != nil || err != nil {
		t.Errorf("%v %v", c, err)
	}
}

func TestAClusterKeepsItsManagedFieldsOnlyDuringARequest(t *testing.T) {
	for annotation, want := range map[string]int{api.AnnotationReinit: 2, api.AnnotationAcceptLoss: 2, api.AnnotationRestart: 0} {
		c := &api.Cluster{}
		c.Annotations = map[string]string{annotation: "c1-2"}
		c.ManagedFields = []metav1.ManagedFieldsEntry{{}, {FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:annotations":{"f:` + annotation + `":{}}}}`)}}
		if _, err := trimCluster(c); err != nil || len(c.ManagedFields) != want {
			t.Errorf("%s: %v, %v", annotation, c.ManagedFields, err)
		}
	}
}

func TestACachedNodeKeepsOnlyItsZoneLabel(t *testing.T) {
	n := &corev1.Node{}
	n.Labels = map[string]string{corev1.LabelTopologyZone: "a", "pool": "db"}
	kept, err := cordon(n)
	if got := kept.(*corev1.Node).Labels; err != nil || len(got) != 1 || got[corev1.LabelTopologyZone] != "a" {
		t.Errorf("labels %v, %v", got, err)
	}
}
