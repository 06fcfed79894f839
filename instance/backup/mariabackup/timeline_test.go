package mariabackup_test

import (
	"context"
	"io"
	"sync/atomic"
	"testing"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestACopyEndsWithTheTimelineThatItsDonorFollowedLast(t *testing.T) {
	var long format.LineTimeline
	for n := range int64(500) {
		long = append(long, gtid.TimelineEntry{Generation: n + 1, ServerID: 1})
	}
	for name, c := range map[string]struct {
		before, after format.LineTimeline
		last          int64
	}{
		"the primary changes during the copy": {before: long[:1], after: long[:3], last: 3},
		"the donor is detached at the end":    {before: long[:2], last: 2},
		"the timeline exceeds a trailer":      {before: long, after: long, last: 500},
		"the donor follows no primary":        {},
	} {
		t.Run(name, func(t *testing.T) {
			g := gomega.NewWithT(t)
			var copied atomic.Bool
			sender := donor(func(ctx context.Context, out io.Writer) error {
				copied.Store(true)
				return sendData(ctx, out)
			})
			sender.Timeline = func() format.LineTimeline {
				if copied.Load() {
					return c.after
				}
				return c.before
			}
			d, err := serve(t, sender, version)(t.Context())
			g.Expect(err).NotTo(gomega.HaveOccurred())
			defer func() { _ = d.Close() }()
			g.Expect(io.ReadAll(d)).To(gomega.BeEquivalentTo("data"))
			var last int64
			for _, e := range d.Timeline() {
				last = e.Generation
			}
			g.Expect(last).To(gomega.Equal(c.last), "the last generation in the trailer")
		})
	}
}

func TestOnlyThePrimaryAndItsReplicasFollowTheTimeline(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*api.ClusterStatus, *protocol.Report)
		want   bool
	}{
		"a replica":           {func(*api.ClusterStatus, *protocol.Report) {}, true},
		"the primary":         {func(_ *api.ClusterStatus, r *protocol.Report) { r.Instance, r.MySQL.Replication = "c1-1", nil }, true},
		"a former primary":    {func(_ *api.ClusterStatus, r *protocol.Report) { r.MySQL.Replication = nil }, false},
		"a stopped server":    {func(_ *api.ClusterStatus, r *protocol.Report) { r.MySQL = nil }, false},
		"a detached replica":  {func(_ *api.ClusterStatus, r *protocol.Report) { r.MySQL.Replication.Connected = false }, false},
		"another source":      {func(_ *api.ClusterStatus, r *protocol.Report) { r.MySQL.Replication.SourceHost = "c1-3.ns.svc" }, false},
		"an older generation": {func(_ *api.ClusterStatus, r *protocol.Report) { r.Role.Generation = 1 }, false},
		"a diverged replica":  {func(s *api.ClusterStatus, _ *protocol.Report) { s.DivergedInstances = []string{"c1-2"} }, false},
	} {
		status := &api.ClusterStatus{
			CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 3,
			MariaDBTimeline: []api.TimelineEntry{{Generation: 3, Instance: "c1-1", ServerID: 1}},
		}
		report := &protocol.Report{
			Instance: "c1-2", Role: protocol.Role{Generation: 3},
			MySQL: &protocol.MySQL{Replication: &protocol.Replication{Connected: true, SourceHost: "c1-1.ns.svc"}},
		}
		c.change(status, report)
		if got := mariabackup.FollowedTimeline(status, report); len(got) > 0 != c.want {
			t.Errorf("%s: got the timeline %v, want one: %t", name, got, c.want)
		}
	}
}
