package register

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
)

// added is a queue that only records names.
type added struct {
	workqueue.TypedRateLimitingInterface[reconcile.Request]
	names []string
}

func (q *added) Add(req reconcile.Request) { q.names = append(q.names, req.Name) }

func TestOnlyTheLeaderReconcilesAndEachTermResyncs(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := api.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	cache := fake.NewClientBuilder().WithScheme(scheme).WithObjects(&api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "idle"}}).Build()
	synctest.Test(t, func(t *testing.T) {
		var passes []string
		g := &gated{gate: NewGate(), kind: &api.Cluster{}, cache: cache, log: logr.Discard()}
		g.standby = reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) {
			passes = append(passes, "standby")
			return reconcile.Result{}, nil
		})
		g.leading = reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
			passes = append(passes, "leading")
			<-ctx.Done()
			return reconcile.Result{}, ctx.Err()
		})
		queue := &added{}
		if err := g.Start(t.Context(), queue); err != nil {
			t.Fatal(err)
		}
		for _, missing := range []string{"first", "second"} {
			req := reconcile.Request{NamespacedName: types.NamespacedName{Name: missing}}
			passes, queue.names = nil, nil
			if result, err := g.Reconcile(t.Context(), req); err != nil || !result.IsZero() {
				t.Errorf("the standby's pass returned %+v, %v", result, err)
			}
			term, depose := context.WithCancel(t.Context())
			go g.gate.Lead(term)
			synctest.Wait()
			if !slices.Equal(queue.names, []string{missing, "idle"}) {
				t.Errorf("enqueued %v", queue.names)
			}
			go func() {
				if result, err := g.Reconcile(t.Context(), req); err != nil || result.RequeueAfter == 0 {
					t.Errorf("the cancelled pass returned %+v, %v", result, err)
				}
			}()
			synctest.Wait()
			depose()
			synctest.Wait()
			if !slices.Equal(passes, []string{"standby", "leading"}) {
				t.Errorf("passes %v", passes)
			}
		}
	})
}
