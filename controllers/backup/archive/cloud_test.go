package archive

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

func TestACloudStoreNamesTheRestartThatItNeeds(t *testing.T) {
	const checked, archives, restart, denied = "True/StoreChecked", "True/Archiving", "False/RestartRequired", "False/StoreAccessDenied"
	deny := func(id map[string]identity) func(*facts) {
		return func(f *facts) {
			f.identities, f.primary().StoreAccess.Failure, f.primary().Archive.Failure = id, accessDenied, accessDenied
		}
	}
	for _, tc := range []struct {
		name                  string
		provider              api.StoreProvider
		given                 func(*facts)
		accessible, archiving string
	}{
		{"healthy", api.ProviderGCS, func(*facts) {}, checked, archives},
		{"Google denies", api.ProviderGCS, deny(nil), denied, denied},
		{"the Pod predates its identity", api.ProviderAzure, deny(map[string]identity{"c1-1": {wanted: "a"}}), restart, restart},
		{"there is no identity", api.ProviderAzure, deny(map[string]identity{"c1-1": {}}), denied, denied},
		{"Azure denies", api.ProviderAzure, deny(map[string]identity{"c1-1": {wanted: "a", role: "a"}}), denied, denied},
	} {
		t.Run(tc.name, func(t *testing.T) {
			g, f := NewWithT(t), healthy()
			f.cluster.Spec.Backup.ObjectStore = &api.ObjectStore{Provider: tc.provider, Credentials: api.ObjectStoreCredentials{WorkloadIdentity: true}}
			f.reports["c1-2"] = &protocol.Report{}
			passesStoreCheck(f.primary())
			passesStoreCheck(f.reports["c1-2"])
			tc.given(f)
			s := f.step(time.Second)
			g.Expect([]string{shown(s, api.ConditionStoreAccessible), shown(s, api.ConditionContinuousArchiving)}).To(Equal([]string{tc.accessible, tc.archiving}))
		})
	}
}

func TestAPodHasAnAzureIdentityOnlyWithAProjectedToken(t *testing.T) {
	g := NewWithT(t)
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{objects.AnnotationAzureClientID: "a"}}}
	pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: podlayout.ContainerMySQL, Env: []corev1.EnvVar{{Name: envAzureClientID, Value: "a"}}}}}}
	g.Expect(azureIdentityOf(account, pod).outdated()).To(BeTrue())
	pod.Spec.Containers[0].Env = append(pod.Spec.Containers[0].Env, corev1.EnvVar{Name: envAzureTokenFile, Value: "/token"})
	g.Expect(azureIdentityOf(account, pod).outdated()).To(BeFalse())
}
