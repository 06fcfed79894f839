package sweeps

import (
	"context"
	"strings"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// These incidents affect every Cluster of the lab.
func TestSweepRunbooksOfThePlatform(t *testing.T) {
	extended(featureOperator).Require(t)
	needNodes(t, environment(t), 3)
	sweep{
		name: "runbooks-platform", flavor: api.FlavorMariaDB, instances: 3,
		initial:  func(s *api.ClusterSpec) { s.Affinity.PodAntiAffinityType = api.AntiAffinityRequired },
		mistakes: []mistake{runbookWebhookDown(), runbookMissingPolicy(), runbookNodeOff()},
	}.run(t)
}

func reapplyManifests(t *testing.T, e *framework.Environment) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	_, err := e.Apply(ctx, "default")
	must(t, err)
	must(t, e.OperatorReady(ctx))
}

func runbookWebhookDown() mistake {
	return mistake{
		name: "the operator is down", runbook: "The webhook fails",
		commit: func(t *testing.T, r *sweepRun) {
			t.Cleanup(func() { reapplyManifests(t, r.e) })
			must(t, r.e.ScaleOperator(t.Context(), 0))
			NewWithT(t).Eventually(func() error { return changeDry(t.Context(), r.e, r.cluster) }, judgeWithin, "1s").Should(
				MatchError(ContainSubstring(advised(t, "The webhook fails", "`failed calling webhook`"))))
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.types(t, advised(t, "The webhook fails", "`kubectl delete validatingwebhookconfiguration cnmsql-validation`"))
			r.typesAndReads(t, `kubectl patch mysql demo --type=merge -p '{"spec":{"description":"changed"}}'`, "patched")
			reapplyManifests(t, r.e)
			r.typesAndReads(t, "kubectl get validatingwebhookconfiguration cnmsql-validation -o yaml", "caBundle:")
		},
	}
}

func runbookMissingPolicy() mistake {
	const missing = `(?m)^cnmsql_identity_policy_missing\{.*lease.*\} %d$`
	alertSees := func(t *testing.T, r *sweepRun, value int) {
		NewWithT(t).Eventually(func() (string, error) { return operatorMetrics(t, r.e) }, 2*reportedWithin, "1s").Should(MatchRegexp(missing, value))
	}
	return mistake{
		name: "an admission policy is not bound", runbook: "CnmsqlIdentityPolicyMissing",
		commit: func(t *testing.T, r *sweepRun) {
			t.Cleanup(func() { reapplyManifests(t, r.e) })
			r.types(t, "kubectl delete validatingadmissionpolicybinding cnmsql-instance-lease")
			killOperator(t, r.e) // it checks at its start, and then every five minutes
			alertSees(t, r, 1)
		},
		correct: func(t *testing.T, r *sweepRun) {
			advised(t, "CnmsqlIdentityPolicyMissing", "Reapply the manifests")
			reapplyManifests(t, r.e)
			alertSees(t, r, 0)
		},
	}
}

func runbookNodeOff() mistake {
	var lost *corev1.Pod
	var start func()
	var recovered func(context.Context) error
	return mistake{
		name: "a node is off", runbook: "CnmsqlInstanceNotScraped",
		commit: func(t *testing.T, r *sweepRun) {
			var err error
			recovered, err = r.e.RememberHealth(t.Context())
			must(t, err)
			lost = expendablePrimary(t, r.e, r.cluster)
			start = restoreOnce(t, r.e, "start", lost.Spec.NodeName)
			r.writer.BetweenWrites(func() { must(t, r.e.Lab.PowerOff(t.Context(), lost.Spec.NodeName)) })
			awaitSuccessor(t, r.e, r.cluster, lost.Name)
		},
		correct: func(t *testing.T, r *sweepRun) {
			taint := advised(t, "CnmsqlInstanceNotScraped", "`kubectl taint nodes NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`")
			taint = strings.Replace(taint, "NODE", lost.Spec.NodeName, 1)
			r.types(t, taint)
			untaint := sync.OnceFunc(func() { r.types(t, taint+advised(t, "CnmsqlInstanceNotScraped", "`-`")) })
			defer untaint()
			NewWithT(t).Eventually(func() ([]corev1.Pod, error) { return r.e.Pods(t.Context(), r.cluster) }, 2*judgeWithin, "1s").ShouldNot(
				ContainElement(HaveField("UID", lost.UID)))
			start()
			untaint()
			must(t, recovered(t.Context()))
		},
	}
}

// The webhook has no server, and selects only the Services of the sweep's namespace.
func runbookForeignWebhook() mistake {
	const name = "services.policy.invalid"
	hook := &admissionv1.ValidatingWebhookConfiguration{}
	return mistake{
		name: "another webhook is down", runbook: "CnmsqlReconcileErrors",
		commit: func(t *testing.T, r *sweepRun) {
			hook.Name = r.Namespace
			hook.Webhooks = []admissionv1.ValidatingWebhook{{
				Name: name, AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionv1.SideEffectClassNone),
				ClientConfig:      admissionv1.WebhookClientConfig{Service: &admissionv1.ServiceReference{Namespace: r.Namespace, Name: "policy"}},
				NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: r.Namespace}},
				Rules: []admissionv1.RuleWithOperations{{
					Operations: []admissionv1.OperationType{admissionv1.Create},
					Rule:       admissionv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"services"}},
				}},
			}}
			must(t, r.e.Client.Create(t.Context(), hook))
			t.Cleanup(func() { must(t, client.IgnoreNotFound(r.e.Client.Delete(context.Background(), hook))) })
			r.typesAndReads(t, "! kubectl create service clusterip probe --tcp=1 --dry-run=server", name)
			r.types(t, "kubectl delete service demo-r")
		},
		correct: func(t *testing.T, r *sweepRun) {
			logs := advised(t, "Start here", "`kubectl -n cnmsql-system logs -l app.kubernetes.io/component=operator --prefix --tail=-1`")
			logs = strings.Replace(logs, "cnmsql-system", framework.OperatorNamespace, 1)
			r.typesAndReads(t, logs+" | grep '"+advised(t, "CnmsqlReconcileErrors", "`\"level\":\"error\"`")+"'", name)
			must(t, r.e.Client.Delete(t.Context(), hook))
			r.typesAndReads(t, "kubectl get service demo-r")
		},
	}
}
