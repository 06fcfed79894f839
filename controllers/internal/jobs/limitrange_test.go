package jobs

import (
	"testing"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/testing/fakeapi"
	"cnmsql.co/operator/instance/protocol"
)

func TestOnlyAJobsDefaultRequestFollowsALimitRange(t *testing.T) {
	cpu := func(q string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(q)}
	}
	for want, template := range map[string]*api.JobTemplate{"150m": nil, "20m": {Resources: &corev1.ResourceRequirements{Requests: cpu("20m")}}} {
		c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1", Namespace: "shop", UID: "u"}}
		c.Default()
		limits := &corev1.LimitRange{ObjectMeta: c.ObjectMeta, Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{Min: cpu("150m")}}}}
		s, g, job := fakeapi.New(t, limits), NewWithT(t), &batchv1.Job{}
		g.Expect(batchv1.AddToScheme(s.Scheme())).To(Succeed())
		r := &Runner{Client: s.Client, Live: s.Live}
		g.Expect(r.Start(t.Context(), Spec{Name: "j", Owner: c, Cluster: c, Template: template, Job: protocol.Job{Backup: &protocol.BackupJob{}}})).To(Succeed())
		g.Expect(s.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "j"}, job)).To(Succeed())
		for _, container := range append(job.Spec.Template.Spec.InitContainers, job.Spec.Template.Spec.Containers...) {
			g.Expect(container.Resources.Requests.Cpu().String()).To(Equal(want), container.Name)
		}
	}
}
