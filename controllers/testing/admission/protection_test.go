package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/testing/apitest"
)

func aLabelPreventsDeletion(t *testing.T, s *apitest.Server) {
	const label = "mysql.cnmsql.co/deletion-protection"
	g, u, forbidden := NewWithT(t), newUser(t, s), MatchError(apierrors.IsForbidden, "IsForbidden")
	cluster, namespace := u.cluster(`{}`), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: u.namespace}}
	s.Create(t, cluster)
	set := func(o client.Object, value string) {
		must(t, u.patch(o, "{metadata: {labels: {"+label+": "+value+"}}}"))
	}
	for target, o := range map[string]client.Object{"-n " + u.namespace + " mysql shop": cluster, "namespace " + u.namespace: namespace} {
		try := func() error { return u.Delete(t.Context(), o, client.DryRunAll) }
		for _, value := range []string{`"true"`, `enabled`, `""`} {
			set(o, value)
			g.Eventually(try, "1m", "50ms").Should(forbidden, value)
		}
		g.Expect(u.Delete(t.Context(), o, client.GracePeriodSeconds(0))).To(MatchError(HaveSuffix("kubectl label %s %s-", target, label)))
		for _, value := range []string{`"false"`, `null`} {
			set(o, value)
			g.Eventually(try, "1m", "50ms").Should(Succeed(), value)
		}
	}

	set(cluster, `"true"`)
	deleteAll := func() error { return u.DeleteAllOf(t.Context(), u.cluster(`{}`), client.InNamespace(u.namespace)) }
	g.Expect(deleteAll()).To(And(forbidden, MatchError(ContainSubstring(" mysql shop "))))
	must(t, u.Delete(t.Context(), namespace))
	g.Eventually(deleteAll, "1m", "50ms").Should(Succeed(), "a terminating namespace must not get stuck")
}

func theOperatorOnlyAnnotatesTerminatingNamespaces(t *testing.T, s *apitest.Server) {
	g, forbidden := NewWithT(t), MatchError(apierrors.IsForbidden, "IsForbidden")
	config := rest.CopyConfig(s.Config)
	// With that group, only the policy can refuse a write.
	config.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:any:cnmsql-operator", Groups: []string{"system:masters"}}
	operator, err := client.New(config, client.Options{Scheme: s.Scheme})
	must(t, err)
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.Namespace(t)}}
	patch := func(metadata string) error {
		return operator.Patch(t.Context(), namespace, mergePatch(t, "{metadata: {"+metadata+"}}"), client.DryRunAll)
	}
	const stopped = "annotations: {mysql.cnmsql.co/pods-stopped: now}"
	g.Eventually(patch, "1m", "50ms").WithArguments(stopped).Should(forbidden)
	must(t, s.Client.Delete(t.Context(), namespace))
	g.Eventually(patch, "1m", "50ms").WithArguments(stopped).Should(Succeed())

	must(t, s.Client.Patch(t.Context(), namespace, mergePatch(t, "{metadata: {annotations: {team: a, mysql.cnmsql.co/pods-stopped: earlier}}}")))
	g.Expect(patch(stopped)).To(Succeed())
	for _, change := range []string{
		"labels: {pod-security.kubernetes.io/enforce: null}", "annotations: {team: b}", "annotations: {team: null}", "annotations: {other: a}",
		"ownerReferences: [{apiVersion: v1, kind: Node, name: a, uid: a}]",
	} {
		g.Eventually(patch, "1m", "50ms").WithArguments(change).Should(forbidden, change)
	}
}
