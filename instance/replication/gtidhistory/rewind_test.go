package gtidhistory

import (
	"testing"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestPrimaryFromASnapshotFindsUnreachableReplicasThatHaveMore(t *testing.T) {
	const own, other = "11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"
	for name, tc := range map[string]struct {
		server, executed, recorded string
		change                     func(*api.ClusterStatus)
		answer                     *protocol.MySQL
		ahead                      bool
	}{
		"restored":         {server: own, executed: own + ":1-10", recorded: own + ":1-30", ahead: true},
		"restored MariaDB": {server: "1", executed: "0-1-10", recorded: "0-1-30", ahead: true},
		"restart":          {server: own, executed: own + ":1-30", recorded: own + ":1-30"},
		"restart MariaDB":  {server: "1", executed: "0-1-31", recorded: "0-1-30"},
		"never recorded":   {server: own, executed: own + ":1-30"},
		"errant":           {server: own, executed: own + ":1-30", recorded: own + ":1-30," + other + ":1"},
		"reachable":        {server: own, executed: own + ":1-10", recorded: own + ":1-30", answer: &protocol.MySQL{}},
		"already diverged": {server: own, executed: own + ":1-10", recorded: own + ":1-30", change: func(s *api.ClusterStatus) {
			s.DivergedInstances = []string{"c-2"}
		}},
		"promotion": {server: own, executed: own + ":1-10", recorded: own + ":1-30", change: func(s *api.ClusterStatus) {
			s.PrimaryTransition = &api.PrimaryTransition{To: "c-1"}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			g := gomega.NewWithT(t)
			executed, err := gtid.ParseAny(tc.executed)
			g.Expect(err).NotTo(gomega.HaveOccurred())
			s := &api.ClusterStatus{
				CurrentPrimary: "c-1", CurrentPrimaryGeneration: 1, CurrentPrimaryServerUUID: tc.server, InstanceNames: []string{"c-1", "c-2"},
				GTIDExecutedByInstance: map[string]string{"c-1": tc.recorded, "c-2": tc.recorded},
			}
			if tc.change != nil {
				tc.change(s)
			}
			ahead := UnreachableAhead(s, "c-1", &protocol.MySQL{ServerUUID: tc.server, Executed: executed}, func([]string) []protocol.Report {
				return []protocol.Report{{Instance: "c-2", MySQL: tc.answer}}
			})
			g.Expect(len(ahead) > 0).To(gomega.Equal(tc.ahead), "%v", ahead)
		})
	}
}
