package jobs

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func onDedicatedNodes() *api.Cluster {
	c := &api.Cluster{}
	c.Spec.Affinity.NodeSelector, c.Spec.Affinity.Tolerations = map[string]string{"pool": "db"}, []corev1.Toleration{{Key: "db"}}
	c.DefaultStored(nil)
	c.Default()
	return c
}

func TestAJobInheritsThePlacementThatItLacks(t *testing.T) {
	required := &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{}}}
	for name, tc := range map[string]struct {
		inherit         *bool
		own             api.JobTemplate
		pool, tolerates string
	}{
		"an older Cluster":    {},
		"turned off":          {inherit: new(false)},
		"no template":         {new(true), api.JobTemplate{}, "db", "db"},
		"its own selector":    {new(true), api.JobTemplate{NodeSelector: map[string]string{"pool": "jobs"}}, "jobs", "db"},
		"its own tolerations": {new(true), api.JobTemplate{Tolerations: []corev1.Toleration{{Key: "jobs"}}}, "db", "jobs"},
		"its own affinity":    {new(true), api.JobTemplate{Affinity: required}, "", "db"},
	} {
		c := onDedicatedNodes()
		c.Spec.JobsInheritPlacement = tc.inherit
		stored, err := EncodeSettings(c)
		NewWithT(t).Expect(err).NotTo(HaveOccurred())
		for _, s := range []Spec{
			{Cluster: c, Architecture: "arm64", Job: protocol.Job{Backup: &protocol.BackupJob{}}},
			{Cluster: c, Job: protocol.Job{Prune: &protocol.PruneJob{}}},
			{Former: DecodeSettings(stored), Job: protocol.Job{Delete: &protocol.DeleteJob{}}},
		} {
			s.Owner, s.Template = c, &tc.own
			pod, tolerates := newBuilder(s, "operator").pod().Spec, ""
			for _, toleration := range pod.Tolerations {
				tolerates += toleration.Key
			}
			if pod.NodeSelector["pool"] != tc.pool || tolerates != tc.tolerates {
				t.Errorf("%s, %s Job: selector %v, tolerations %v", name, task(s.Job), pod.NodeSelector, pod.Tolerations)
			}
		}
	}
}

func TestJobsMoveWithThePrimaryDuringARollout(t *testing.T) {
	g, c := NewWithT(t), onDedicatedNodes()
	rollout := &api.RolloutStatus{Stable: c.RevisionInputs(), Instances: []string{"c1-2"}}
	c.Spec.Affinity.NodeSelector = map[string]string{"pool": "new"}
	rollout.TargetInputs = c.RevisionInputs()
	c.Status.CurrentPrimary, c.Status.Rollout = "c1-1", rollout

	job := newBuilder(Spec{Owner: c, Cluster: c.ForInstance("c1-2"), Current: c}, "operator").job()
	g.Expect(job.Spec.Template.Spec.NodeSelector).To(HaveKeyWithValue("pool", "db"))
	pending := State{Waiting: "unschedulable", settings: job.Annotations[annotationSettings]}
	g.Expect(pending.Superseded(c)).To(BeFalse())
	c.Status.CurrentPrimary = "c1-2"
	g.Expect(pending.Superseded(c)).To(BeTrue())
}
