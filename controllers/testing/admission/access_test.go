package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
)

func referencesNeedPermission(t *testing.T, s *apitest.Server) {
	t.Helper()
	g, meta := NewWithT(t), metav1.ObjectMeta{Namespace: s.Namespace(t), Name: "author"}
	s.Create(t, &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{api.GroupVersion.Group}, Resources: []string{"backups"}, Verbs: []string{"create"}},
		{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{"mine"}, Verbs: []string{"get"}},
	}})
	s.Create(t, &rbacv1.RoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "Role", Name: meta.Name}, Subjects: []rbacv1.Subject{{Kind: rbacv1.GroupKind, Name: "team"}},
	})
	config := rest.CopyConfig(s.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: "author", Groups: []string{"team"}}
	author, err := client.New(config, client.Options{Scheme: s.Scheme})
	must(t, err)
	backUpWith := func(secret string) error {
		b := &api.Backup{ObjectMeta: meta}
		b.Spec.Cluster.Name = "demo"
		b.Spec.ObjectStore = &api.ObjectStore{Bucket: "data", Endpoint: "https://127.0.0.1:1", Credentials: api.ObjectStoreCredentials{
			AccessKeyID: &api.SecretKeySelector{Name: secret, Key: "id"}, SecretAccessKey: &api.SecretKeySelector{Name: "mine", Key: "key"},
		}}
		return author.Create(t.Context(), b, client.DryRunAll)
	}
	g.Eventually(backUpWith, "30s", "50ms").WithArguments("mine").Should(Succeed())
	err = backUpWith("private")
	g.Expect(err).To(MatchError(apierrors.IsForbidden, "forbidden"))
	cause, _ := apierrors.StatusCause(err, metav1.CauseTypeForbidden)
	g.Expect(cause.Field).To(Equal("spec.objectStore.credentials.accessKeyId"))
}
