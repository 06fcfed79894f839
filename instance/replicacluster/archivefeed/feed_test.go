package archivefeed

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// The Feed has no archive and no server here, so using either would panic.
func TestAFeedIsIdleUnlessItsInstanceFollowsAnArchive(t *testing.T) {
	standby := &api.Cluster{Spec: api.ClusterSpec{Replica: &api.ReplicaConfiguration{Source: "a"}, ExternalClusters: []api.ExternalCluster{{Name: "a"}}}}
	for name, c := range map[string]*api.Cluster{"an ordinary Cluster": {}, "a replica in a standby": standby} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, rounds := NewWithT(t), 0
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				g.Expect(NewFeed(Options{Cluster: func() *api.Cluster { rounds++; return c }}).Run(ctx)).To(Succeed())
				g.Expect(rounds).To(BeNumerically("<=", 61))
			})
		})
	}
}

func TestReadWaitsForALaterPollThatReachesTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, f := NewWithT(t), NewFeed(Options{})
		f.publish(Reply{Read: true, Archived: set(first + ":1")}, time.Now())
		f.downloading = true
		read := make(chan protocol.SourceState)
		go func() {
			state, _ := f.Read(t.Context())
			read <- state
		}()
		for _, reply := range []Reply{{Read: true, More: true, Archived: set(first + ":1-2")}, {Read: true, Archived: set(first + ":1-3")}} {
			g.Consistently(read, "20s", "1s").ShouldNot(Receive())
			f.locked(func() { f.publish(reply, time.Now()) })
		}
		g.Expect((<-read).Executed.String()).To(Equal(first + ":1-3"))
	})
}

func TestAStoreThatHangsIsReportedAndMakesTheLagUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, f := NewWithT(t), NewFeed(Options{})
		f.publish(Reply{Read: true}, time.Now())
		g.Expect(f.state().Lag).To(HaveValue(BeZero()))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, problem := f.Read(ctx)
		g.Expect(problem).To(HaveField("Reason", BeEquivalentTo(api.ReasonSourceUnreachable)))
		g.Expect(f.state().Lag).To(BeNil())
	})
}
