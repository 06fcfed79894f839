package schedule

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/testing/tier"
)

func TestAStoreSchedulesABackupUnlessTheUserDoes(t *testing.T) {
	tier.Slow(t)
	server, g, s := apitest.Start(t), NewWithT(t), nightly()
	g.SetDefaultEventuallyTimeout(time.Minute)
	ns, c, own := server.Namespace(t), s.cluster, s.schedule
	server.Run(t, func(mgr ctrl.Manager) error { return SetupWithManager(t.Context(), mgr, Options{}) })
	schedules := func() ([]api.ScheduledBackup, error) {
		var list api.ScheduledBackupList
		err := server.Client.List(t.Context(), &list, client.InNamespace(ns))
		return list.Items, err
	}
	automatic := And(HaveField("Name", "c1-profile-daily"), HaveField("Spec.RetentionPolicy", api.Period("30d")), HaveField("Spec.Schedule", MatchRegexp(`^0 \d+ [1-4] \* \* \*$`)))

	c.ObjectMeta, own.ObjectMeta = metav1.ObjectMeta{Namespace: ns, Name: "c1"}, metav1.ObjectMeta{Namespace: ns, Name: "own"}
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups"}}}
	server.Create(t, c)
	kept := And(HaveField("Name", "c1-profile-daily"), HaveField("Spec.RetentionPolicy", BeEmpty()))
	g.Eventually(schedules).Should(ConsistOf(kept))
	g.Expect(server.Client.Patch(t.Context(), c, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"profile":"production"}}`)))).To(Succeed())
	g.Eventually(schedules).Should(ConsistOf(automatic))

	server.Create(t, own)
	g.Eventually(schedules).Should(ConsistOf(HaveField("Name", "own")))

	g.Expect(server.Client.Patch(t.Context(), own, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"suspend":true}}`)))).To(Succeed())
	g.Eventually(schedules).Should(ConsistOf(automatic, HaveField("Name", "own")))
	g.Expect(server.Client.Patch(t.Context(), own, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"suspend":false}}`)))).To(Succeed())
	g.Eventually(schedules).Should(ConsistOf(HaveField("Name", "own")))

	g.Expect(server.Client.Patch(t.Context(), own, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"method":"logical"}}`)))).To(Succeed())
	g.Eventually(schedules).Should(ConsistOf(automatic, HaveField("Name", "own")))

	g.Expect(server.Client.Patch(t.Context(), c, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"profile":null}}`)))).To(Succeed())
	g.Eventually(schedules).Should(ConsistOf(kept, HaveField("Name", "own")))

	g.Expect(server.Client.Patch(t.Context(), own, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"method":null}}`)))).To(Succeed())
	g.Eventually(schedules).Should(ConsistOf(HaveField("Name", "own")))
}
