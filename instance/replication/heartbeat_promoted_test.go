package replication

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
)

func TestPromotedClusterIgnoresItsSourcesHeartbeats(t *testing.T) {
	promoted := time.Unix(1_800_000_000, 0)
	status := &api.ClusterStatus{
		CurrentPrimaryGeneration: 2, Replica: &api.ReplicaStatus{State: api.ReplicaPromoted, Since: &metav1.MicroTime{Time: promoted}},
	}
	old := mysql.Stamp{ServerID: 1, Generation: 2, At: promoted.Add(-time.Hour)}
	last := mysql.Stamp{ServerID: 2, Generation: 7, At: promoted.Add(-time.Second)}
	own := mysql.Stamp{ServerID: 101, Generation: 1, At: promoted.Add(time.Second)}
	if got := ownStamps([]mysql.Stamp{old, last, own}, status); !slices.Equal(got, []mysql.Stamp{own}) {
		t.Errorf("with a heartbeat of its own: %+v", got)
	}
	if got := ownStamps([]mysql.Stamp{old, last}, status); !slices.Equal(got, []mysql.Stamp{last}) {
		t.Errorf("before the first: %+v", got)
	}
}
