package housekeeping

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

// installed returns all policies and bindings, for some namespaces or for all.
func installed(namespaces ...string) (policies []admissionv1.ValidatingAdmissionPolicy, bindings []admissionv1.ValidatingAdmissionPolicyBinding) {
	for _, name := range RequiredPolicies() {
		p := admissionv1.ValidatingAdmissionPolicy{ObjectMeta: metav1.ObjectMeta{Name: "x-" + name, Labels: map[string]string{LabelPolicy: name}}}
		p.Spec.FailurePolicy = new(admissionv1.Fail)
		b := admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: p.ObjectMeta}
		b.Spec.PolicyName, b.Spec.ValidationActions = p.Name, []admissionv1.ValidationAction{admissionv1.Deny}
		if len(namespaces) > 0 {
			b.Spec.MatchResources = &admissionv1.MatchResources{NamespaceSelector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
				{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpIn, Values: namespaces},
			}}}
		}
		policies, bindings = append(policies, p), append(bindings, b)
	}
	return policies, bindings
}

func TestUnenforcedPolicyIsMissing(t *testing.T) {
	type policies = []admissionv1.ValidatingAdmissionPolicy
	type bindings = []admissionv1.ValidatingAdmissionPolicyBinding
	for _, tc := range []struct {
		name      string
		installed []string
		change    func(policies, bindings)
		works     []string
		want      string
	}{
		{name: "in all namespaces"},
		{name: "bound in all namespaces, two are watched", works: []string{"shop", "till"}},
		{name: "bound in the watched namespaces", installed: []string{"shop", "till"}, works: []string{"till", "shop"}},
		{name: "bound in one of two namespaces", installed: []string{"shop"}, works: []string{"shop", "till"}, want: "instance-lease instance-pods instance-status"},
		{name: "bound in two namespaces, all are watched", installed: []string{"shop", "till"}, want: "instance-lease instance-pods instance-status"},
		{name: "a policy is gone", change: func(p policies, _ bindings) { p[1].Labels = nil }, want: "instance-pods"},
		{name: "it fails open", change: func(p policies, _ bindings) { p[0].Spec.FailurePolicy = new(admissionv1.Ignore) }, want: "instance-lease"},
		{name: "nothing binds it", change: func(_ policies, b bindings) { b[2].Spec.PolicyName = "other" }, want: "instance-status"},
		{name: "it only warns", change: func(_ policies, b bindings) {
			b[2].Spec.ValidationActions = []admissionv1.ValidationAction{admissionv1.Warn}
		}, want: "instance-status"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p, b := installed(tc.installed...)
			if tc.change != nil {
				tc.change(p, b)
			}
			if got := strings.Join(missing(p, b, tc.works), " "); got != tc.want {
				t.Errorf("missing %q, want %q", got, tc.want)
			}
		})
	}
}

// server answers with an installation, or an error.
type server struct {
	client.Reader
	policies []admissionv1.ValidatingAdmissionPolicy
	bindings []admissionv1.ValidatingAdmissionPolicyBinding
	err      error
}

func (s *server) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	switch l := list.(type) {
	case *admissionv1.ValidatingAdmissionPolicyList:
		l.Items = s.policies
	case *admissionv1.ValidatingAdmissionPolicyBindingList:
		l.Items = s.bindings
	}
	return s.err
}

// measured are the values of the metric, in the order of the policies' names.
func measured(t *testing.T) []float64 {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var values []float64
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "cnmsql_identity_policy_missing" {
				values = append(values, m.GetGauge().GetValue())
			}
		}
	}
	return values
}

func TestMissingPoliciesAreLoggedOnceAndMeasured(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log []string
		s := &server{}
		w := &watch{live: s, log: funcr.New(func(_, args string) { log = append(log, args) }, funcr.Options{})}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ended := make(chan error)
		go func() { ended <- w.run(ctx) }()

		kind := schema.GroupKind{Group: admissionv1.GroupName, Kind: "ValidatingAdmissionPolicy"}
		all := []float64{1, 1, 1}
		for _, step := range []struct {
			name   string
			change func()
			logged string
			gauges []float64
		}{
			{"nothing is installed", func() {}, "instance-status", all},
			{"still", func() {}, "", all},
			{"it is installed", func() { s.policies, s.bindings = installed() }, "are in force", []float64{0, 0, 0}},
			{"one is deleted", func() { s.policies = s.policies[1:] }, `"instance-lease"`, []float64{1, 0, 0}},
			{"listing is forbidden", func() {
				s.err = apierrors.NewForbidden(schema.GroupResource{Resource: "policies"}, "", errors.New("no right"))
			}, "cannot check", nil},
			{"still not", func() {}, "", nil},
			{"the API server is too old", func() { s.err = &meta.NoKindMatchError{GroupKind: kind} }, "not in force", all},
		} {
			step.change()
			if step.name != "nothing is installed" {
				time.Sleep(period) // synctest's fake time
			}
			synctest.Wait()
			if got := strings.Join(log, "\n"); len(log) > 1 || !strings.Contains(got, step.logged) || (step.logged == "") != (got == "") {
				t.Errorf("%s: the log says %q, want %q", step.name, got, step.logged)
			}
			log = nil
			if gauges := measured(t); !slices.Equal(gauges, step.gauges) {
				t.Errorf("%s: %v, want %v", step.name, gauges, step.gauges)
			}
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
