package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/testing/tier"
)

func TestRunsFollowEachOtherAndOldOnesAreDeleted(t *testing.T) {
	tier.Slow(t)
	server, g, s := apitest.Start(t), NewWithT(t), nightly()
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.SetDefaultEventuallyPollingInterval(25 * time.Millisecond)
	ns, sb := server.Namespace(t), s.schedule
	server.Run(t, func(mgr ctrl.Manager) error { return SetupWithManager(t.Context(), mgr, Options{}) })
	reason := func() string {
		g.Expect(server.Client.Get(t.Context(), client.ObjectKeyFromObject(sb), sb)).To(Succeed())
		if len(sb.Status.Conditions) == 0 {
			return ""
		}
		return sb.Status.Conditions[0].Reason
	}
	phases := func() (all []api.BackupPhase, newest *api.Backup) {
		var list api.BackupList
		g.Expect(server.Client.List(t.Context(), &list, client.MatchingLabels{api.LabelScheduledBackup: sb.Name})).To(Succeed())
		for i := range list.Items {
			all, newest = append(all, list.Items[i].Status.Phase), &list.Items[i]
		}
		return all, newest
	}

	sb.ObjectMeta, s.cluster.ObjectMeta = metav1.ObjectMeta{Namespace: ns, Name: "often"}, metav1.ObjectMeta{Namespace: ns, Name: "c1"}
	sb.Spec.Schedule, sb.Spec.Target = "* * * * * *", api.BackupTargetPrimary
	sb.Spec.SuccessfulBackupsHistoryLimit, sb.Spec.FailedBackupsHistoryLimit = new(int32(0)), new(int32(0))
	server.Create(t, sb)
	g.Eventually(reason).Should(Equal(api.ReasonBackupClusterNotFound))
	server.Create(t, s.cluster)

	want := []api.BackupPhase{""}
	for _, phase := range []api.BackupPhase{api.BackupCompleted, api.BackupFailed, api.BackupCompleted, ""} {
		g.Eventually(func(g Gomega) {
			all, newest := phases()
			g.Expect(all).To(Equal(want))
			g.Expect(reason()).To(Equal(api.ReasonSchedulePreviousRunning))
			g.Expect(backupName(sb, sb.Status.LastScheduleTime.Time)).To(Equal(newest.Name))
		}).Should(Succeed())
		all, newest := phases()
		g.Expect(all).To(Equal(want), "a slot has passed, and no second run has begun")
		g.Expect(newest.Spec.Target).To(Equal(api.BackupTargetPrimary))
		newest.Status.Phase, want = phase, []api.BackupPhase{api.BackupCompleted, ""}
		g.Expect(server.Client.Status().Update(t.Context(), newest)).To(Succeed())
	}
}
