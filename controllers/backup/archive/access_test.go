package archive

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

var accessDenied = &protocol.Failure{Cause: protocol.CauseStoreAccessDenied, Message: "denied"}

func passesStoreCheck(r *protocol.Report) {
	r.StoreAccess = &protocol.StoreAccess{}
}

func TestEveryInstancesAccessToTheStoreIsShown(t *testing.T) {
	const checked, archives, restart = "True/StoreChecked", "True/Archiving", "False/RestartRequired"
	replica := func(f *facts) *protocol.Report { return f.reports["c1-2"] }
	for _, tc := range []struct {
		name                  string
		given                 func(*facts)
		accessible, archiving string
	}{
		{"healthy", func(*facts) {}, checked, archives},
		{"a replica is denied", func(f *facts) { replica(f).StoreAccess.Failure = accessDenied }, "False/StoreAccessDenied", archives},
		{"a replica is down", func(f *facts) { delete(f.reports, "c1-2") }, checked, archives},
		{"a replica has restarted", func(f *facts) { replica(f).StoreAccess = nil }, checked, archives},
		{"the spec has changed", func(f *facts) { replica(f).StoreAccess = nil; f.cluster.Generation++ }, "Unknown/StoreNotChecked", archives},
		{"the bucket keeps versions", func(f *facts) { replica(f).StoreAccess.OldVersions = "add a rule" }, "True/OldVersionsKept", archives},
		{"a role was added", func(f *facts) {
			f.identities = map[string]identity{"c1-1": {wanted: "a"}}
			f.primary().StoreAccess.Failure, f.primary().Archive.Failure = accessDenied, accessDenied
		}, restart, restart},
		{"a role was added, and the metadata service is blocked", func(f *facts) {
			f.identities = map[string]identity{"c1-2": {wanted: "a"}}
			replica(f).StoreAccess.Failure = &protocol.Failure{Cause: protocol.CauseStoreUnreachable}
		}, restart, archives},
		{"a role was added under an old manager", func(f *facts) {
			f.identities, *replica(f) = map[string]identity{"c1-2": {wanted: "a"}}, protocol.Report{}
		}, restart, archives},
		{"a role was replaced", func(f *facts) { f.identities = map[string]identity{"c1-2": {wanted: "b", role: "a"}} }, restart, archives},
		{"the node's role is enough", func(f *facts) { f.identities = map[string]identity{"c1-2": {wanted: "a"}} }, checked, archives},
		{"spec.backup is removed", func(f *facts) { f.cluster.Spec.Backup = nil }, "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			g, f := NewWithT(t), healthy()
			f.reports["c1-2"] = &protocol.Report{}
			passesStoreCheck(f.primary())
			passesStoreCheck(replica(f))
			f.step(time.Second)
			tc.given(f)
			s := f.step(time.Second)
			g.Expect([]string{shown(s, api.ConditionStoreAccessible), shown(s, api.ConditionContinuousArchiving)}).To(Equal([]string{tc.accessible, tc.archiving}))
			g.Expect(f.step(time.Second)).To(Equal(s), "the same facts must cause no second write")
		})
	}
}

func TestADeniedRecoveryNamesItsServiceAccountOrTheRestart(t *testing.T) {
	g, f := NewWithT(t), &facts{cluster: archivingCluster(), now: noon}
	f.cluster.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "old"}}
	f.cluster.Status.InstanceNames = []string{"c1-1"}
	f.reports = map[string]*protocol.Report{"c1-1": {Provision: &protocol.Provision{Cause: protocol.CauseStoreAccessDenied}}}
	f.identities = map[string]identity{"c1-1": {wanted: "a", role: "a"}}
	g.Expect(meta.FindStatusCondition(f.step(0).Conditions, api.ConditionRecovered)).To(And(
		HaveField("Reason", "StoreAccessDenied"), HaveField("Message", ContainSubstring("system:serviceaccount:shop:c1-1-instance"))))
	f.identities["c1-1"] = identity{wanted: "a"}
	g.Expect(shown(f.step(0), api.ConditionRecovered)).To(Equal("False/RestartRequired"))
}

func TestARoleAddedToARunningClusterRequiresARestart(t *testing.T) {
	tier.Slow(t)
	const role = "arn:aws:iam::111122223333:role/backups"
	w := newWorld(t, apitest.Start(t), func(c *api.Cluster) {
		c.Spec.Backup.ObjectStore.Credentials = api.ObjectStoreCredentials{InheritFromIAMRole: true}
	})
	pod := w.establish()
	w.report("c1-1", func(r *protocol.Report) {
		passesStoreCheck(r)
		r.StoreAccess.Failure, r.Archive.Failure = accessDenied, accessDenied
	})
	account := objects.ServiceAccount(w.cluster, "c1-1")
	account.Annotations = map[string]string{annotationRole: role}
	w.Create(t, account)
	w.settle()
	w.Expect(w.condition(api.ConditionStoreAccessible)).To(Equal("False/RestartRequired"))
	w.Expect(w.condition(api.ConditionContinuousArchiving)).To(Equal("False/RestartRequired"))

	w.delete(pod)
	pod = objects.Pod(w.cluster, "c1-1", objects.Options{OperatorImage: "operator"})
	pod.Spec.Containers[0].Env = append(pod.Spec.Containers[0].Env, corev1.EnvVar{Name: envRole, Value: role})
	w.Create(t, pod)
	w.report("c1-1", func(r *protocol.Report) {
		passesStoreCheck(r)
		r.StoreAccess.OldVersions = "add a rule"
	})
	w.settle()
	w.Expect(w.condition(api.ConditionStoreAccessible)).To(Equal("True/OldVersionsKept"))
	w.Expect(w.emitted()).To(ContainElement("Warning OldVersionsKept"))

	w.report("c1-1", func(r *protocol.Report) {
		passesStoreCheck(r)
		r.StoreAccess.OldVersions, r.StoreAccess.Expiry = "add a rule", "remove a rule"
	})
	w.settle()
	w.Expect(w.condition(api.ConditionStoreAccessible)).To(Equal("True/StoreMisconfigured"))
	w.Expect(w.emitted()).To(ContainElement("Warning StoreMisconfigured"))
}
