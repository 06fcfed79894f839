package tests

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"cnmsql.co/operator/webhooks/v1alpha1"
)

// mountedAt is the Secret that the operator mounts at a directory.
func mountedAt(t *testing.T, d *appsv1.Deployment, path string) string {
	t.Helper()
	pod := d.Spec.Template.Spec
	for _, mount := range pod.Containers[0].VolumeMounts {
		for _, volume := range pod.Volumes {
			if mount.MountPath == path && mount.Name == volume.Name && volume.Secret != nil {
				return volume.Secret.SecretName
			}
		}
	}
	t.Fatalf("no Secret is mounted at %s", path)
	return ""
}

func unmarshal(t *testing.T, raw []byte, into any) {
	t.Helper()
	if err := yaml.UnmarshalStrict(raw, into); err != nil {
		t.Fatal(err)
	}
}

func clusterValidation(t *testing.T, c admissionv1.ValidatingWebhookConfiguration) admissionv1.ValidatingWebhook {
	t.Helper()
	n := slices.IndexFunc(c.Webhooks, func(w admissionv1.ValidatingWebhook) bool { return w.Name == "validation.clusters.mysql.cnmsql.co" })
	if n < 0 {
		t.Fatal("no webhook validates Clusters")
	}
	return c.Webhooks[n]
}

// The API server calls the paths that the operator serves.
func TestWebhooksRouteToTheOperator(t *testing.T) {
	var deployment appsv1.Deployment
	unmarshal(t, read(t, "manager/operator.yaml"), &deployment)
	parts := bytes.Split(read(t, "webhook/webhooks.yaml"), []byte("\n---\n"))
	var mutating admissionv1.MutatingWebhookConfiguration
	var validating admissionv1.ValidatingWebhookConfiguration
	unmarshal(t, parts[0], &mutating)
	unmarshal(t, parts[1], &validating)
	if args := deployment.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--webhook-cert-dir=/certificates/webhook") {
		t.Errorf("the operator serves no webhooks: %v", args)
	}
	if got := *mutating.Webhooks[0].ClientConfig.Service.Path; got != v1alpha1.PathDefault {
		t.Errorf("the mutating webhook is called at %s, and served at %s", got, v1alpha1.PathDefault)
	}
	if got := *clusterValidation(t, validating).ClientConfig.Service.Path; got != v1alpha1.PathValidate {
		t.Errorf("the validating webhook is called at %s, and served at %s", got, v1alpha1.PathValidate)
	}
}

// While the operator is down, the user can still change labels, annotations and the status, and delete a Cluster.
func TestOnlySpecChangesDependOnTheOperator(t *testing.T) {
	parts := bytes.Split(read(t, "webhook/webhooks.yaml"), []byte("\n---\n"))
	var mutating admissionv1.MutatingWebhookConfiguration
	var validating admissionv1.ValidatingWebhookConfiguration
	unmarshal(t, parts[0], &mutating)
	unmarshal(t, parts[1], &validating)
	if len(mutating.Webhooks) != 2 || len(validating.Webhooks) != 9 {
		t.Fatalf("%d and %d webhooks", len(mutating.Webhooks), len(validating.Webhooks))
	}
	for _, w := range validating.Webhooks {
		if strings.HasPrefix(w.Rules[0].Resources[0], "pods") && *w.FailurePolicy != admissionv1.Ignore {
			t.Errorf("%s blocks the removal of Pods while the operator is down", w.Name)
		}
	}
	if scale := validating.Webhooks[6]; scale.Rules[0].Resources[0] != "clusters/scale" || *scale.FailurePolicy != admissionv1.Ignore {
		t.Errorf("scaling must not depend on the operator: %+v", scale)
	}
	one, other := mutating.Webhooks[0], clusterValidation(t, validating)
	for _, w := range []struct {
		name       string
		rules      []admissionv1.RuleWithOperations
		conditions []admissionv1.MatchCondition
	}{{one.Name, one.Rules, one.MatchConditions}, {other.Name, other.Rules, other.MatchConditions}} {
		for _, r := range w.rules {
			if !slices.Equal(r.Resources, []string{"clusters"}) || slices.Contains(r.Operations, admissionv1.Delete) || slices.Contains(r.Operations, admissionv1.OperationAll) {
				t.Errorf("%s is called for %v of %v", w.name, r.Operations, r.Resources)
			}
		}
		if len(w.conditions) != 1 || !strings.Contains(w.conditions[0].Expression, "object.spec != oldObject.spec") {
			t.Errorf("%s is called when %+v", w.name, w.conditions)
		}
	}
	if *one.FailurePolicy != admissionv1.Ignore || *other.FailurePolicy != admissionv1.Fail {
		t.Errorf("defaults %s, validation %s", *one.FailurePolicy, *other.FailurePolicy)
	}
}

func TestInjectionFailsClosedAndOnlyForNewLabelledPods(t *testing.T) {
	for _, name := range []string{"default", "operator", "development", "namespaced"} {
		w := of[*admissionv1.MutatingWebhookConfiguration](t, build(t, name))[0].Webhooks[1]
		if *w.FailurePolicy != admissionv1.Fail || metav1.FormatLabelSelector(w.ObjectSelector) != "mysql.cnmsql.co/proxy" ||
			len(w.Rules) != 1 || !slices.Equal(w.Rules[0].Operations, []admissionv1.OperationType{admissionv1.Create}) {
			t.Errorf("%s: %+v", name, w)
		}
	}
}
