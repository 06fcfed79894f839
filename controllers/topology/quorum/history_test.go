package quorum_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func recovery(ago time.Duration, base string) api.GroupRecovery {
	return api.GroupRecovery{Time: metav1.NewTime(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Add(-ago)), GTIDSet: set(base).String()}
}

// records sets the history on an instance's volume.
func (w *world) records(n int, recoveries ...api.GroupRecovery) *world {
	w.i(n).Report.Membership.History = &protocol.GroupHistory{Recoveries: recoveries}
	return w
}

func (w *world) loseStatus() *world {
	w.Cluster.Status = api.ClusterStatus{}
	return w
}

func TestLostExclusionIsRestoredBesideARunningGroup(t *testing.T) {
	r := recovery(0, "g:1-90")
	w := healthy(t).disconnect(1, 2).view("2:1", 3, 3).holds(3, "g:1-200").records(3, r).loseStatus()
	w.step()
	equal(t, "recoveries", w.group().Recoveries, []api.GroupRecovery{r})
	equal(t, "excluded while unreachable", w.excluded(), nil)

	w.offline(1, 2).records(1).holds(2, "g:1-90").records(2).step()
	equal(t, "excluded", w.group().Excluded, []api.ExcludedMember{{Instance: name(1), GTIDSet: r.GTIDSet}})
	equal(t, "diverged", w.status().Divergence[0].GTIDSet, set("g:91-100").String())
	equal(t, "the other is admitted", w.group().Admits(name(2)), true)
	w.settles()
}

func TestLostStatusDoesNotRestartTheGroupFromWhatARecoveryGaveUp(t *testing.T) {
	earlier, later := recovery(time.Hour, "g:1-80"), recovery(0, "g:1-90")
	for title, first := range map[string][]api.GroupRecovery{"it missed the recovery": nil, "it is from an earlier recovery": {earlier}} {
		t.Run(title, func(t *testing.T) {
			w := healthy(t).offline(1, 2, 3).records(1, first...).holds(2, "g:1-90").records(2).holds(3, "g:1-95").records(3, later).loseStatus()
			w.step()
			w.answer(1, 2, 3).step()
			equal(t, "target", w.pending().To, name(3))
			equal(t, "diverged", w.status().DivergedInstances, names(1))
			equal(t, "recoveries", w.group().Recoveries, []api.GroupRecovery{later})
		})
	}
}

func TestVolumeWithoutAHistoryIsNotExcluded(t *testing.T) {
	w := healthy(t).offline(1).view("2:2", 3, 2, 3).records(3, recovery(0, "g:1-90")).loseStatus()
	w.step()
	equal(t, "excluded", w.excluded(), nil)
}
