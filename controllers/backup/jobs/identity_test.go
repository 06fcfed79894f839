package jobs

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyPodsThatUseAnAzureIdentityGetItsLabel(t *testing.T) {
	for provider, want := range map[api.StoreProvider]string{api.ProviderAzure: "true", api.ProviderGCS: "", "": ""} {
		store := api.Store{ObjectStore: &api.ObjectStore{Provider: provider, Credentials: api.ObjectStoreCredentials{WorkloadIdentity: provider != ""}}}
		c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1", Namespace: "shop"}}
		c.Default()
		plain, follower := objects.Pod(c, "c1-1", objects.Options{}), c.DeepCopy()
		c.Spec.Backup, follower.Spec.ExternalClusters = &api.BackupConfiguration{Store: store}, []api.ExternalCluster{{Name: "east", Store: store}}
		instance := objects.Pod(c, "c1-1", objects.Options{})
		orphan := Spec{Name: "j", Owner: c, Former: &Settings{}, Store: store, Job: protocol.Job{Delete: &protocol.DeleteJob{}}}
		for name, labels := range map[string]map[string]string{
			"instance": instance.Labels, "follower": objects.Pod(follower, "c1-1", objects.Options{}).Labels,
			"Job after the Cluster's deletion": newBuilder(orphan, "operator").job().Spec.Template.Labels,
		} {
			if got := labels[objects.LabelAzureIdentity]; got != want {
				t.Errorf("%s of provider %q: %q", name, provider, got)
			}
		}
		if instance.Annotations[api.AnnotationRevision] != plain.Annotations[api.AnnotationRevision] {
			t.Errorf("provider %q changes the revision", provider)
		}
	}
}

func TestAClusterThatLoadsANamedBackupGetsTheIdentityOfItsTemplate(t *testing.T) {
	backup := &corev1.LocalObjectReference{Name: "b"}
	for _, bootstrap := range []*api.BootstrapConfiguration{
		{Recovery: &api.RecoveryConfiguration{Backup: backup}},
		{InitDB: &api.InitDBConfiguration{Import: &api.Import{BackupReference: api.BackupReference{Backup: backup}}}},
	} {
		for clientID, want := range map[string]string{"a": "true", "": ""} {
			c := &api.Cluster{Spec: api.ClusterSpec{Bootstrap: bootstrap, ServiceAccountTemplate: &api.ServiceAccountTemplate{}}}
			c.Spec.ServiceAccountTemplate.Metadata.Annotations = map[string]string{objects.AnnotationAzureClientID: clientID}
			if got := objects.Pod(c, "c1-1", objects.Options{}).Labels[objects.LabelAzureIdentity]; got != want {
				t.Errorf("%+v with client ID %q: %q", bootstrap, clientID, got)
			}
		}
	}
}
