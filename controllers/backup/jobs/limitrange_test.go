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
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/protocol"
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

func TestAJobAsksForMoreThanTheDefaultMemoryLimit(t *testing.T) {
	memory := func(q string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(q)}
	}
	type ranges = []corev1.LimitRangeItem
	small := corev1.LimitRangeItem{Default: memory("128Mi")}
	backup, prune := protocol.Job{Backup: &protocol.BackupJob{}}, protocol.Job{Prune: &protocol.PruneJob{}}
	for name, tc := range map[string]struct {
		ranges         ranges
		job            protocol.Job
		own            *corev1.ResourceRequirements
		request, limit string
	}{
		"no default":        {nil, backup, nil, "0", "0"},
		"a backup":          {ranges{small}, backup, nil, "512Mi", "1Gi"},
		"a verification":    {ranges{small}, protocol.Job{Verify: &protocol.VerifyJob{}}, nil, "512Mi", "1Gi"},
		"retention":         {ranges{small}, prune, nil, "128Mi", "256Mi"},
		"a large default":   {ranges{{Default: memory("4Gi"), DefaultRequest: memory("2Gi")}}, backup, nil, "2Gi", "4Gi"},
		"a maximum":         {ranges{small, {Type: corev1.LimitTypePod, Max: memory("384Mi")}}, backup, nil, "384Mi", "384Mi"},
		"a ratio":           {ranges{small, {MaxLimitRequestRatio: memory("1")}}, backup, nil, "1Gi", "1Gi"},
		"a minimum":         {ranges{{Default: memory("768Mi"), Min: memory("640Mi")}}, backup, nil, "640Mi", "1Gi"},
		"own limit":         {ranges{small}, backup, &corev1.ResourceRequirements{Limits: memory("300Mi")}, "0", "300Mi"},
		"own request":       {ranges{small}, backup, &corev1.ResourceRequirements{Requests: memory("2Gi")}, "2Gi", "2Gi"},
		"own small request": {ranges{small, {MaxLimitRequestRatio: memory("4")}}, backup, &corev1.ResourceRequirements{Requests: memory("100Mi")}, "100Mi", "400Mi"},
	} {
		t.Run(name, func(t *testing.T) {
			c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1", Namespace: "shop", UID: "u"}}
			c.Default()
			s, g, job := fakeapi.New(t, &corev1.LimitRange{ObjectMeta: c.ObjectMeta, Spec: corev1.LimitRangeSpec{Limits: tc.ranges}}), NewWithT(t), &batchv1.Job{}
			g.Expect(batchv1.AddToScheme(s.Scheme())).To(Succeed())
			r := &Runner{Client: s.Client, Live: s.Live}
			g.Expect(r.Start(t.Context(), Spec{Name: "j", Owner: c, Cluster: c, Template: &api.JobTemplate{Resources: tc.own}, Job: tc.job})).To(Succeed())
			g.Expect(s.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "j"}, job)).To(Succeed())
			pod := job.Spec.Template.Spec
			for _, container := range append(pod.InitContainers, pod.Containers...) {
				g.Expect(container.Resources.Requests.Memory().String()).To(Equal(tc.request), "the request of "+container.Name)
				g.Expect(container.Resources.Limits.Memory().String()).To(Equal(tc.limit), "the limit of "+container.Name)
			}
			if tc.limit != "0" {
				g.Expect(pod.Containers[0].Env).To(ContainElement(HaveField("Name", "CNMSQL_MEMORY_LIMIT")))
			}
		})
	}
}
