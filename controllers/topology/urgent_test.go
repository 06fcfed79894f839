package topology

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAClusterIsUrgentWhileItsPrimaryFailsOrChanges(t *testing.T) {
	writable := &protocol.Report{MySQL: &protocol.MySQL{}}
	established := api.ClusterStatus{CurrentPrimary: "c1-1", EstablishedAt: new(metav1.Now())}
	moving := established
	moving.PrimaryTransition = &api.PrimaryTransition{To: "c1-2"}
	for name, tc := range map[string]struct {
		status  api.ClusterStatus
		primary *protocol.Report
		want    bool
	}{
		"healthy":     {established, writable, false},
		"new":         {api.ClusterStatus{CurrentPrimary: "c1-1"}, nil, false},
		"unreachable": {established, nil, true},
		"mysqld down": {established, &protocol.Report{}, true},
		"evicted":     {established, &protocol.Report{MySQL: &protocol.MySQL{}, Stopping: true}, true},
		"switchover":  {moving, writable, true},
	} {
		c := aCluster()
		c.Status = tc.status
		b := newBench(t, c)
		b.r.Instances = &instances{reports: map[string]*protocol.Report{"c1-1": tc.primary}}
		if got := b.r.urgent(reconcile.Request{NamespacedName: shop}); got != tc.want {
			t.Errorf("%s: urgent is %v", name, got)
		}
	}
}
