package topology

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// failingClient is a client whose status writes fail.
type failingClient struct {
	client.Client
	err error
}

func (d failingClient) Status() client.SubResourceWriter {
	return failingStatus{d.Client.Status(), d.err}
}

type failingStatus struct {
	client.SubResourceWriter
	err error
}

func (d failingStatus) Patch(context.Context, client.Object, client.Patch, ...client.SubResourcePatchOption) error {
	return d.err
}

func (b *bench) annotations() map[string]string {
	b.t.Helper()
	c := &api.Cluster{}
	if err := b.Live.Get(b.t.Context(), shop, c); err != nil {
		b.t.Fatal(err)
	}
	return c.Annotations
}

func recording() plan.Action {
	return plan.Action{Kind: plan.RecordFailover, Instance: "c1", Record: &plan.FailoverRecord{At: start, Target: "c1-2", Generation: 4}}
}

func TestTheLastFailoverIsWrittenIntoTheAnnotationsInOnePatch(t *testing.T) {
	c := aCluster()
	c.Annotations = map[string]string{"mine": "stays"}
	b := newBench(t, c)
	b.does("new", recording())
	b.must()
	b.wrote("patch status *v1alpha1.Cluster c1", "patch *v1alpha1.Cluster c1")
	want := map[string]string{
		"mine": "stays", api.AnnotationLastFailover: start.UTC().Format(time.RFC3339), api.AnnotationLastFailoverTarget: "c1-2", api.AnnotationLastFailoverGeneration: "4",
	}
	if got := b.annotations(); !cmp.Equal(got, want) {
		t.Error(cmp.Diff(want, got))
	}
	b.does("", plan.Action{Kind: plan.RecordFailover, Instance: "c1"})
	b.must()
	if got := b.annotations(); len(got) != 1 {
		t.Errorf("not removed: %v", got)
	}
}

func TestFailoverIsAnnotatedWhenStatusWriteFails(t *testing.T) {
	b := newBench(t, aCluster(), aPod("c1-1"))
	b.does("new", plan.Action{Kind: plan.DeletePod, Instance: "c1-1", PodUID: "pod-c1-1"}, recording())
	b.r.Client = failingClient{b.Server, errors.New("a webhook is down")}
	if _, err := b.reconcile(); err == nil {
		t.Error("the failure is not returned")
	}
	b.wrote("patch *v1alpha1.Cluster c1")
	if len(b.annotations()) != 3 {
		t.Errorf("annotations %v", b.annotations())
	}
	// A decision from an outdated Cluster is not written anywhere.
	b.r.Client = failingClient{b.Server, apierrors.NewConflict(schema.GroupResource{Resource: "clusters"}, "c1", errors.New("changed"))}
	b.must()
	b.wrote()
}

func TestAcceptLossIsRemovedOnlyIfUnchanged(t *testing.T) {
	for _, tc := range []struct {
		there, answered string
		stays           bool
	}{{"c1-2=", "c1-2=", false}, {"c1-3=", "c1-2=", true}} {
		c := aCluster()
		c.Annotations = map[string]string{api.AnnotationAcceptLoss: tc.there, "mine": "stays"}
		b := newBench(t, c)
		b.does("", plan.Action{Kind: plan.ClearAcceptLoss, Instance: "c1", Value: tc.answered})
		if _, err := b.reconcile(); (err != nil) && !tc.stays {
			t.Error(err)
		}
		got := b.annotations()
		if _, there := got[api.AnnotationAcceptLoss]; there != tc.stays || got["mine"] != "stays" {
			t.Errorf("%q answered, of %q there is %v", tc.answered, tc.there, got)
		}
	}
}
