package register

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
)

// onlyObserved is the name of the one Cluster that is observed.
type onlyObserved string

func (o onlyObserved) Observed(cluster types.NamespacedName) bool { return cluster.Name == string(o) }

func TestOnlyAnEstablishedClusterWaitsForItsFirstReports(t *testing.T) {
	g, scheme, established := NewWithT(t), runtime.NewScheme(), api.ClusterStatus{CurrentPrimaryGeneration: 1}
	g.Expect(api.AddToScheme(scheme)).To(Succeed())
	cache := fake.NewClientBuilder().WithScheme(scheme).WithObjects(
		&api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "waiting"}, Status: established},
		&api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "observed"}, Status: established},
		&api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "deleting", DeletionTimestamp: new(metav1.Now()), Finalizers: []string{"test"}}, Status: established},
		&api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "new"}},
	).Build()
	var passes []string
	r := awaitReports(onlyObserved("observed"), cache, reconcile.Func(func(_ context.Context, req reconcile.Request) (reconcile.Result, error) {
		passes = append(passes, req.Name)
		return reconcile.Result{}, nil
	}))
	request := func(name string) reconcile.Request {
		return reconcile.Request{NamespacedName: types.NamespacedName{Name: name}}
	}

	g.Expect(r(t.Context(), request("waiting"))).To(Equal(reconcile.Result{RequeueAfter: reportsRecheck}))
	others := []string{"observed", "deleting", "new", "gone"}
	for _, name := range others {
		g.Expect(r(t.Context(), request(name))).To(BeZero(), name)
	}
	g.Expect(passes).To(Equal(others))
}
