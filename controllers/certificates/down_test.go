package certificates

import (
	"slices"
	"testing"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestANewCADoesNotWaitForAReplicaThatIsDown(t *testing.T) {
	f := facts{cluster: &api.Cluster{Status: api.ClusterStatus{InstanceNames: []string{"c1-1", "c1-2"}, DownInstances: []string{"c1-2"}}}}
	if got := f.unaware(trusted{}, &cmv1.Certificate{}); !slices.Equal(got, []string{"c1-1"}) {
		t.Errorf("waits for %v", got)
	}
}
