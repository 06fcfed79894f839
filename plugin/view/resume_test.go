package view

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
)

func TestPrimaryThatTookTheRoleBackIsNotShownAsASwitchover(t *testing.T) {
	c := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 2, PrimaryResumedAt: new(metav1.NowMicro())}}
	if why := primary(c).Why; !strings.Contains(why, "took the role back") {
		t.Errorf("the primary is shown as %q, want that it took the role back", why)
	}
}

func TestPrimaryAfterAnAcceptedLossIsNotShownAsASwitchover(t *testing.T) {
	for lossless, want := range map[bool]string{true: "switchover", false: "may have been lost"} {
		for _, st := range []api.ClusterStatus{
			{Promotions: []api.Promotion{{Generation: 2, Instance: "c1-2", Lossless: lossless}}},
			{MariaDBTimeline: []api.TimelineEntry{{Generation: 2, Instance: "c1-2", Lossless: lossless}}},
		} {
			st.CurrentPrimary, st.CurrentPrimaryGeneration = "c1-2", 2
			if why := primary(&api.Cluster{Status: st}).Why; !strings.HasSuffix(why, want) {
				t.Errorf("with lossless %t, the primary was %q; want %q", lossless, why, want)
			}
		}
	}
}

func TestOnlyTheElectionThatStartedAPromotionExplainsIt(t *testing.T) {
	for started, want := range map[time.Duration]bool{91 * time.Second: true, 12 * time.Second: false, time.Second: false} {
		st := &afterFence().Cluster.Status
		st.TargetPrimaryTimestamp, st.CurrentPrimaryTimestamp = new(microAgo(started)), new(microAgo(10*time.Second))
		if got := byFence(st); got != want {
			t.Errorf("elected 91s ago, last transition started %s ago: by a fence %t, want %t", started, got, want)
		}
	}
}

func TestATakeBackIsNotOfferedDuringItsCooldown(t *testing.T) {
	for since, want := range map[time.Duration]string{time.Minute: "only if you promote it", time.Hour: "it can be shorter"} {
		s := loadSnapshot(t, "server-killed")
		s.Cluster.Status.PrimaryResumedAt = new(metav1.NewMicroTime(s.Now.Add(-since)))
		f, err := NewFailover(Explained{Explanation: explain.Explain(s)})
		if text := f.Text(Screen{}); err != nil || !strings.Contains(text, want) {
			t.Errorf("%s after a take-back: got %q, %v, want %q", since, text, err, want)
		}
	}
}
