package tests

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apiserver/pkg/admission"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/config/admission/admissiontest"
)

func TestInstancesMayWriteTheirPartOfTheProtocol(t *testing.T) {
	policies, crd := loadPolicies(t), loadCRD(t)
	for _, w := range admissiontest.Taken() {
		t.Run(w.Name, func(t *testing.T) {
			if why := refused(t, policies, requested(w)); why != "" {
				t.Errorf("refused: %s", why)
			}
			if why := crd.refusal(t, w); why != "" {
				t.Errorf("refused by the CRD: %s", why)
			}
		})
	}
}

func TestInstancesMayWriteNothingElse(t *testing.T) {
	policies, crd := loadPolicies(t), loadCRD(t)
	for _, w := range admissiontest.Refused() {
		t.Run(w.Name, func(t *testing.T) {
			if why := refused(t, policies, requested(w)); w.Refused == "" || !strings.Contains(why, w.Refused) {
				t.Errorf("%q, want %q", why, w.Refused)
			}
			// The CRD's rules apply to every user and run first.
			if why := crd.refusal(t, w); (why != "") != (w.Rule != "") || !strings.Contains(why, w.Rule) {
				t.Errorf("by the CRD: %q, want %q", why, w.Rule)
			}
		})
	}
}

// A rule that is never the first to refuse a write could be wrong or missing unnoticed.
func TestEveryValidationRefusesSomething(t *testing.T) {
	for _, p := range loadPolicies(t) {
		spoken := map[int]bool{}
		for _, w := range admissiontest.Refused() {
			_, by := p.refusal(t, requested(w))
			spoken[by] = true
		}
		for i, v := range p.Spec.Validations {
			if !spoken[i] {
				t.Errorf("%s: nothing is refused by %s", p.Name, v.Expression)
			}
		}
	}
}

// Later API servers present Leases and Pods to policies differently, with the same results.
func TestLaterAPIServersGiveTheSameVerdicts(t *testing.T) {
	policies := loadPolicies(t)
	for _, w := range slices.Concat(admissiontest.Taken(), admissiontest.Refused()) {
		r := requested(w)
		r.lazily = true
		if why := refused(t, policies, r); (why == "") != (w.Refused == "") || !strings.Contains(why, w.Refused) {
			t.Errorf("%s: %q, want %q", w.Name, why, w.Refused)
		}
	}
}

// refusal is why the CRD refuses a status write.
func (c crd) refusal(t *testing.T, w admissiontest.Write) string {
	t.Helper()
	if w.To != admissiontest.ClusterStatus && w.To != admissiontest.GroupStatus {
		return ""
	}
	before := w.Stored()
	after := w.Sent(before)
	sent, has := after["status"]
	after = maps.Clone(before)
	if after["status"] = sent; !has {
		delete(after, "status")
	}
	if errs := c.update(t.Context(), before, after); len(errs) > 0 {
		return errs.ToAggregate().Error()
	}
	return ""
}

// No policy applies to any write by the operator or the user.
func TestPoliciesApplyOnlyToInstances(t *testing.T) {
	policies := loadPolicies(t)
	for _, by := range []admissiontest.Identity{
		admissiontest.Operator, admissiontest.Administrator, {User: "c1-2-instance"}, {User: "system:node:c1-2-instance"},
		admissiontest.Account(admissiontest.Namespace, "c1-instance"), admissiontest.Account(admissiontest.Namespace, "c1-2"),
		admissiontest.Account(admissiontest.Namespace, "c1-02-instance"), admissiontest.Account(admissiontest.Namespace, "c1-2-instance-tools"),
	} {
		for _, w := range slices.Concat(admissiontest.Taken(), admissiontest.Refused()) {
			w.By = by
			if why := refused(t, policies, requested(w)); why != "" {
				t.Errorf("%s by %q: %s", w.Name, by.User, why)
			}
		}
	}
}

// A newly created object has no old version to compare with.
func TestInstancesMayCreateNothing(t *testing.T) {
	policies := loadPolicies(t)
	for _, to := range []admissiontest.Target{admissiontest.Cluster, admissiontest.PrimaryLease, admissiontest.ReplicaPod} {
		made := admissiontest.Write{To: to}.Stored()
		r := request{to: to, by: admissiontest.Pod("c1-2", "u2"), operation: admission.Create, after: made}
		if why := refused(t, policies, r); !strings.HasPrefix(why, "an instance may") {
			t.Errorf("%s: %q", to.Resource, why)
		}
		r.by = admissiontest.Operator
		if why := refused(t, policies, r); why != "" {
			t.Errorf("%s, by the operator: %q", to.Resource, why)
		}
	}
}

// The first promotion finds a status in which no primary was ever named.
func TestTheFirstPrimaryIsPromoted(t *testing.T) {
	w := admissiontest.Taken()[0]
	w.By = admissiontest.Pod("c1-1", "u1")
	w.Before = []string{`{status: {currentPrimary: null, currentPrimaryGeneration: null, currentPrimaryTimestamp: null, promotionGTIDExecuted: null,
	  currentPrimaryServerUUID: null, primaryTransition: {from: null, to: c1-1, generation: 1, kind: bootstrap}}}`}
	w.Change = append(slices.Clone(w.Change), `{status: {currentPrimary: c1-1, currentPrimaryGeneration: 1}}`)
	if why := refused(t, loadPolicies(t), requested(w)); why != "" {
		t.Errorf("refused: %s", why)
	}
	if why := loadCRD(t).refusal(t, w); why != "" {
		t.Errorf("refused by the CRD: %s", why)
	}
}

// A new status field must be either part of a promotion or forbidden to instances.
func TestTheTableCoversEveryStatusField(t *testing.T) {
	of := []string{"currentPrimary", "currentPrimaryGeneration", "currentPrimaryServerUUID", "currentPrimaryTimestamp", "promotionGTIDExecuted"}
	want := slices.Sorted(maps.Keys(loadCRD(t).schema.Properties["status"].Properties))
	got := slices.Sorted(slices.Values(slices.AppendSeq(of, maps.Keys(admissiontest.Fields))))
	if !slices.Equal(want, got) {
		t.Errorf("the status has the fields\n%v, and the tables\n%v", want, got)
	}
}

func TestTheTablesAreLargeAndNameEachWriteOnce(t *testing.T) {
	taken, refused := admissiontest.Taken(), admissiontest.Refused()
	if len(taken) < 20 || len(refused) < 80 {
		t.Errorf("%d accepted writes, %d refused", len(taken), len(refused))
	}
	seen := map[string]bool{}
	for _, w := range slices.Concat(taken, refused) {
		if seen[w.Name] {
			t.Errorf("twice: %s", w.Name)
		}
		seen[w.Name] = true
	}
}

// The API server would refuse a promotion whose evaluation exceeds the cost budget.
func TestAPromotionIntoALargeStatusIsWithinTheBudget(t *testing.T) {
	var all []string
	for n := range 9 {
		all = append(all, fmt.Sprintf("c1-%d: %q", n+1, strings.Repeat("11111111-1111-1111-1111-111111111111:1-50,", 3000)))
	}
	w := admissiontest.Taken()[0]
	w.Before = []string{`{status: {gtidExecutedByInstance: {` + strings.Join(all, ", ") + `}}}`}
	for _, p := range loadPolicies(t) {
		a := requested(w).attributes(t)
		if !p.concerns(t, a) {
			continue
		}
		_, cost := evaluate(t, p.validations, a)
		_, messages := evaluate(t, p.messages, a)
		if budget := int64(celconfig.RuntimeCELCostBudget); cost+messages > budget/4 {
			t.Errorf("%s costs %d and %d of %d", p.Name, cost, messages, budget)
		}
		t.Logf("%s costs %d, and its messages %d", p.Name, cost, messages)
	}
}

func TestEachPolicyIsBoundAndFailsClosed(t *testing.T) {
	condition := ""
	for _, p := range loadPolicies(t) {
		b := p.binding
		if b.Spec.PolicyName != p.Name || b.Name != p.Name || b.Spec.MatchResources != nil || b.Spec.ParamRef != nil ||
			!slices.Equal(b.Spec.ValidationActions, []admissionregistrationv1.ValidationAction{admissionregistrationv1.Deny}) {
			t.Errorf("%s is bound by %s: %+v", p.Name, b.Name, b.Spec)
		}
		if f := p.Spec.FailurePolicy; f == nil || *f != admissionregistrationv1.Fail {
			t.Errorf("%s fails open", p.Name)
		}
		// All policies match the same identities.
		if len(p.Spec.MatchConditions) != 1 || condition != "" && p.Spec.MatchConditions[0].Expression != condition {
			t.Fatalf("%s concerns %+v", p.Name, p.Spec.MatchConditions)
		}
		condition = p.Spec.MatchConditions[0].Expression
	}
}

// The expressions must use the same names as the code.
func TestPoliciesUseTheNamesInTheCode(t *testing.T) {
	lease := string(read(t, "admission/instance_lease.yaml"))
	for _, want := range []string{
		fmt.Sprintf("leaseDurationSeconds == %d ", int(api.PrimaryLeaseTTL.Seconds())), "'" + api.AnnotationHandoffGTID + "'", "'" + api.AnnotationHandoffAttempt + "'",
		"'" + api.AnnotationReasserted + "'", "key: " + api.LabelCluster + ",", "'" + api.LeaseName("") + "' == request.name",
	} {
		if !strings.Contains(lease, want) {
			t.Errorf("%q is not there", want)
		}
	}
	if account := api.InstanceServiceAccountName("c1-2"); admissiontest.Instance("c1-2").User != "system:serviceaccount:"+admissiontest.Namespace+":"+account {
		t.Errorf("the account of c1-2 is %s", account)
	}
}

func TestAnInstallationHasThePolicies(t *testing.T) {
	for file, want := range map[string][]string{
		"operator/kustomization.yaml":  {"../admission", "../transformers"},
		"admission/kustomization.yaml": {"instance_status.yaml", "instance_lease.yaml", "instance_pods.yaml", "name_reference.yaml"},
	} {
		var k struct{ Resources, Configurations, Transformers []string }
		if err := yaml.Unmarshal(read(t, file), &k); err != nil {
			t.Fatal(err)
		}
		for _, name := range want {
			if !slices.Contains(slices.Concat(k.Resources, k.Configurations, k.Transformers), name) {
				t.Errorf("%s lacks %s", file, name)
			}
		}
	}
}
