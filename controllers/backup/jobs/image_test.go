package jobs

import (
	"testing"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

const pulledID = "docker.io/library/mysql@sha256:1"

// donorCase is a donor that runs mysql:9.7 on the amd64 node n1.
type donorCase struct{ imageID, runtime, otherArchitecture, recoverable string }

func (d donorCase) start(t *testing.T) (*Runner, *batchv1.Job) {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1", Namespace: "shop", UID: "u"}}
	c.Default()
	c.Status.Conditions = []metav1.Condition{{Type: api.ConditionRecoverable, Reason: d.recoverable}}
	donor := objects.Pod(c, "c1-1", objects.Options{})
	donor.Spec.NodeName = "n1"
	donor.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: podlayout.ContainerMySQL, ImageID: d.imageID, ContainerID: d.runtime + "://1"}}
	node := func(name, architecture string) *corev1.Node {
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelArchStable: architecture}}}
	}
	s, g, job := fakeapi.New(t, donor, node("n1", "amd64"), node("n2", d.otherArchitecture)), NewWithT(t), &batchv1.Job{}
	g.Expect(batchv1.AddToScheme(s.Scheme())).To(Succeed())
	r := &Runner{Client: s.Client, Live: s.Live}
	g.Expect(r.Start(t.Context(), Spec{Name: "j", Owner: c, Cluster: c, Source: Source{Instance: "c1-1"}, Job: protocol.Job{Backup: &protocol.BackupJob{}}})).To(Succeed())
	g.Expect(s.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "j"}, job)).To(Succeed())
	return r, job
}

func TestAJobRunsItsDonorsImage(t *testing.T) {
	const tag, pinned = "mysql:9.7", "mysql:9.7@sha256:1"
	for donor, want := range map[donorCase]string{
		{imageID: pulledID}:                                               pinned,
		{imageID: "docker-pullable://mysql@sha256:1"}:                     pinned,
		{imageID: "sha256:1"}:                                             tag,
		{imageID: "docker.io/library/import-2026-01-01@sha256:1"}:         tag,
		{imageID: pulledID, runtime: "cri-o", otherArchitecture: "amd64"}: pinned,
		{imageID: pulledID, runtime: "cri-o", otherArchitecture: "arm64"}: tag,
	} {
		_, job := donor.start(t)
		if pod := job.Spec.Template.Spec; pod.Containers[0].Image != want || pod.Affinity != nil {
			t.Errorf("%+v: the Job runs %s with the affinity %v, want %s on any node", donor, pod.Containers[0].Image, pod.Affinity, want)
		}
	}
}

func TestAJobPrefersItsDonorsNodeAfterABackupOfAnotherVersion(t *testing.T) {
	_, job := donorCase{recoverable: string(protocol.CauseIncompatibleServer)}.start(t)
	NewWithT(t).Expect(job.Spec.Template.Spec.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution).To(
		ConsistOf(HaveField("Preference.MatchFields", ConsistOf(HaveField("Values", ConsistOf("n1"))))))
}

func TestAJobFallsBackToTheTagIfTheDigestIsGone(t *testing.T) {
	for reason, want := range map[string]string{"PodInitializing": "mysql:9.7@sha256:1", "ImagePullBackOff": "mysql:9.7"} {
		r, job := donorCase{imageID: pulledID}.start(t)
		g, pod := NewWithT(t), &corev1.Pod{ObjectMeta: job.Spec.Template.ObjectMeta, Spec: job.Spec.Template.Spec}
		pod.Namespace, pod.Name, pod.Labels[batchv1.ControllerUidLabel] = job.Namespace, "j-1", string(job.UID)
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: Container, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}}}
		g.Expect(r.Client.Create(t.Context(), pod)).To(Succeed())
		g.Expect(r.Observe(t.Context(), job.Namespace, job.Name)).Error().NotTo(HaveOccurred())
		g.Expect(r.Live.Get(t.Context(), client.ObjectKeyFromObject(pod), pod)).To(Succeed())
		g.Expect(pod.Spec.Containers[0].Image).To(Equal(want), reason)
	}
}
