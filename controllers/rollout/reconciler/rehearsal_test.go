package reconciler

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

var rehearsalKey = types.NamespacedName{Namespace: "shop", Name: "c1-rehearsal"}

// upgrading is a world whose change of series has reached the rehearsal.
type upgrading struct {
	*world
	schema  rehearsal.Summary
	failure error
	now     time.Time
}

func (u *upgrading) Report(cluster types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	r, _, _ := u.world.Report(cluster, instance)
	r.Upgrade = &protocol.Upgrade{Facts: &protocol.UpgradeFacts{}}
	return r, 0, true
}

func newUpgrading(t *testing.T) *upgrading {
	u := &upgrading{world: newWorld(t, api.UpdateUnsupervised, nil), now: time.Now()}
	u.r.instances, u.r.now = u, func() time.Time { return u.now }
	u.r.definitions = func(context.Context, types.NamespacedName, string, func(rehearsal.Progress)) (rehearsal.Definitions, error) {
		return rehearsal.Definitions{Summary: u.schema, Data: make([]byte, 1<<20)}, u.failure
	}
	c := u.cluster()
	c.Spec.Upgrade = &api.UpgradeConfiguration{BackupBeforeUpgrade: new(false)}
	u.must(u.Live.Update(t.Context(), c))
	u.settle()
	u.setImage("mysql:9.8.0")
	u.settle()
	u.finishTrial(`{"version":"9.8.0"}`)
	u.reaches(api.RolloutChecking, api.ReasonUpgradeCheckPending)
	return u
}

func (u *upgrading) reaches(state api.RolloutState, reason string) {
	u.t.Helper()
	u.now = u.now.Add(openRecheck)
	u.settle()
	u.is(state, reason, false)
}

func (u *upgrading) finish(message string) {
	pod := &corev1.Pod{}
	u.must(u.Live.Get(u.t.Context(), rehearsalKey, pod))
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: podlayout.ContainerMySQL, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: message}},
	}}
	u.must(u.Live.Status().Update(u.t.Context(), pod))
}

func TestAnUpgradeBeginsOnlyWithAPassForThePresentDefinitions(t *testing.T) {
	const passed = `{"version":"9.8.0"}`
	u, g := newUpgrading(t), NewWithT(t)
	u.finish(`{"version":"9.8.0","problems":["table d.hashes"]}`)
	u.reaches(api.RolloutBlocked, api.ReasonIncompatibleSchema)
	g.Expect(u.cluster().Status.Rollout.Message).To(ContainSubstring("d.hashes"))

	u.schema.Digest = "fixed"
	u.reaches(api.RolloutChecking, api.ReasonUpgradeCheckPending)

	u.schema = rehearsal.Summary{Digest: "changed during the rehearsal", Shape: "another"}
	u.finish(passed)
	u.reaches(api.RolloutChecking, api.ReasonUpgradeCheckPending)

	u.failure = io.EOF
	u.finish(passed)
	u.reaches(api.RolloutBlocked, api.ReasonTrialFailed)
	g.Expect(u.cluster().Status.Rollout.Instances).To(BeEmpty())

	u.failure, u.schema.Digest = nil, "one more table like the others"
	u.reaches(api.RolloutProgressing, api.ReasonRollingOut)
}

func TestACrashedRehearsalIsRepeatedAndARevertRemovesIt(t *testing.T) {
	u, g := newUpgrading(t), NewWithT(t)
	secrets := &corev1.SecretList{}
	u.must(u.Live.List(t.Context(), secrets))
	g.Expect(secrets.Items).To(And(HaveLen(2), HaveEach(HaveField("OwnerReferences", ConsistOf(HaveField("Name", rehearsalKey.Name))))))
	u.finish("{}")
	u.now = u.now.Add(rehearsalRetry)
	u.reaches(api.RolloutChecking, api.ReasonUpgradeCheckPending)
	u.setImage("mysql:9.7.0")
	u.reaches(api.RolloutComplete, "")
	g.Expect(u.Live.Get(t.Context(), rehearsalKey, &corev1.Pod{})).NotTo(Succeed())
}

func TestTablesThatWereUnreadableAreRememberedWithoutTheRehearsalPod(t *testing.T) {
	const passed = `{"version":"9.8.0"}`
	u, g := newUpgrading(t), NewWithT(t)
	u.schema = rehearsal.Summary{Digest: "broken", Shape: "broken", Tables: protocol.TableCheck{Count: 1, Unreadable: []string{"`d`.`broken`"}}}
	u.finish(passed)
	u.reaches(api.RolloutChecking, api.ReasonUpgradeCheckPending)
	u.finish(passed)
	u.reaches(api.RolloutProgressing, api.ReasonRollingOut)

	pod := &corev1.Pod{}
	u.must(u.Live.Get(t.Context(), rehearsalKey, pod))
	u.must(u.Live.Delete(t.Context(), pod))
	u.failure = io.EOF // the primary is restarting
	u.settle()
	in := rollout.Input{Cluster: u.cluster()}
	g.Expect(u.r.observeRehearsal(t.Context(), &in)).To(BeNil())
	g.Expect(in.Unreadable).To(Equal(u.schema.Tables))

	u.setImage("mysql:9.7.0")
	u.reaches(api.RolloutComplete, "")
	g.Expect(u.cluster().Annotations).NotTo(HaveKey(annotationUnreadable))
}

func TestALongReadingShowsItsProgressAndHoldsTheUpgrade(t *testing.T) {
	for _, reverted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			u, g, release := newUpgrading(t), NewWithT(t), make(chan struct{})
			ended := make(chan error, 1)
			u.r.definitions = func(ctx context.Context, _ types.NamespacedName, _ string, report func(rehearsal.Progress)) (rehearsal.Definitions, error) {
				report(rehearsal.Progress{Step: "tables", Done: 50_000, Total: 200_000, Elapsed: 4 * time.Minute})
				select {
				case <-release:
				case <-ctx.Done():
				}
				ended <- ctx.Err()
				return rehearsal.Definitions{}, ctx.Err()
			}
			u.finish(`{"version":"9.8.0"}`)
			for range 40 {
				time.Sleep(openRecheck)
				u.reaches(api.RolloutChecking, api.ReasonUpgradeCheckPending)
			}
			g.Expect(u.cluster().Status.Rollout.Message).To(ContainSubstring("25% of 200000 tables, about 12 min left"))
			if reverted {
				u.setImage("mysql:9.7.0")
				u.reaches(api.RolloutComplete, "")
				g.Expect(<-ended).To(MatchError(context.Canceled))
				return
			}
			close(release)
			g.Expect(<-ended).To(Succeed())
			synctest.Wait()
			u.reaches(api.RolloutProgressing, api.ReasonRollingOut)
		})
	}
}
