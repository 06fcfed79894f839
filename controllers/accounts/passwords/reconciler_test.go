package passwords

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/protocol"
)

// managers complete every request at once, but refuse passwords that begin with "weak".
type managers struct {
	mu       sync.Mutex
	requests map[string]protocol.Passwords
	sent     int
	// ownerFault is what the primary finds.
	ownerFault protocol.LoginFault
}

func (m *managers) SetPasswords(_ context.Context, _ types.NamespacedName, instance string, p protocol.Passwords) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests[instance] = p
	m.sent++
	return nil
}

func (m *managers) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	r := aReport(instance != "c1-1")
	if p, ok := m.requests[instance]; ok {
		r.Passwords = &protocol.PasswordsReport{Version: p.Version, Accounts: map[string]protocol.PasswordReport{}, Superuser: p.Superuser}
		r.Passwords.Checks = map[string]protocol.LoginCheck{root: {}, app: {Fault: m.ownerFault}}
		for name, a := range p.Accounts {
			r.Passwords.Accounts[name] = protocol.PasswordReport{Accepted: true, HasPrevious: a.Phase != discard, InUse: true}
			if strings.HasPrefix(a.Current, "weak") {
				r.Passwords.Accounts[name] = protocol.PasswordReport{Error: "error 1819"}
			}
		}
	}
	return *r, 0, true
}

type bench struct {
	*fakeapi.Server
	t        *testing.T
	r        *reconciler
	managers *managers
	events   *events.FakeRecorder
	now      time.Time
}

func aSecret(name, user, password string) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name},
		Data:       map[string][]byte{api.SecretKeyUsername: []byte(user), api.SecretKeyPassword: []byte(password)},
	}
}

func newBench(t *testing.T, c *api.Cluster, more ...client.Object) *bench {
	t.Helper()
	for account, user := range users {
		more = append(more, aSecret("c1-"+account, user, "hunter-1"))
	}
	b := &bench{Server: fakeapi.New(t, append(more, c)...), t: t, events: events.NewFakeRecorder(20), now: start}
	NewWithT(t).Expect(batchv1.AddToScheme(b.Scheme())).To(Succeed())
	b.managers = &managers{requests: map[string]protocol.Passwords{}}
	b.restart()
	return b
}

func (b *bench) restart() {
	b.r = &reconciler{client: b.Server, live: b.Live, metadata: b.Live, events: b.events, instances: b.managers, now: func() time.Time { return b.now }}
}

func (b *bench) reconcile() error {
	_, err := b.r.Reconcile(b.t.Context(), ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "shop", Name: "c1"}})
	return err
}

func (b *bench) cluster() *api.Cluster {
	c := aCluster()
	NewWithT(b.t).Expect(b.Live.Get(b.t.Context(), client.ObjectKeyFromObject(c), c)).To(Succeed())
	return c
}

func (b *bench) settle() *api.Cluster {
	b.t.Helper()
	for range 8 {
		NewWithT(b.t).Expect(b.reconcile()).To(Succeed())
		NewWithT(b.t).Expect(fmt.Sprint(b.cluster().Status)).NotTo(ContainSubstring("hunter"))
	}
	return b.cluster()
}

func TestAChangedSecretIsAppliedAcrossOperatorRestarts(t *testing.T) {
	g, c := NewWithT(t), aCluster()
	c.Spec.PasswordGracePeriod = &metav1.Duration{Duration: time.Minute}
	b := newBench(t, c)
	g.Expect(b.settle().Status.Passwords).To(And(HaveLen(4), HaveEach(HaveField("State", api.RotationApplied))))
	g.Expect(b.managers.requests["c1-2"].Accounts).To(HaveEach(HaveField("Phase", stable)), "the first look changes nothing")
	g.Expect(b.managers.sent).To(Equal(3))

	changed := aSecret("c1-replication", api.AccountReplication, "hunter-2")
	g.Expect(b.Update(t.Context(), changed)).To(Succeed())
	b.restart()
	g.Expect(b.reconcile()).To(Succeed())
	g.Expect(InUse(t.Context(), b.Live, c, replication, api.AccountReplication)).To(Equal("hunter-1"), "a backup gets what the servers have")
	b.restart()
	g.Expect(b.settle().Status.Passwords).To(ContainElement(And(
		HaveField("Account", replication), HaveField("State", api.RotationRetiring), HaveField("SecretResourceVersion", changed.ResourceVersion))))
	g.Expect(InUse(t.Context(), b.Live, c, replication, api.AccountReplication)).To(Equal("hunter-2"))

	b.now = start.Add(time.Minute)
	backup := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace: "shop", Name: "nightly", CreationTimestamp: metav1.NewTime(start), Labels: map[string]string{api.LabelCluster: "c1", jobs.LabelTask: "backup"},
	}}
	g.Expect(b.Create(t.Context(), backup)).To(Succeed())
	g.Expect(b.settle().Status.Passwords).To(ContainElement(HaveField("Message", ContainSubstring("backup"))))
	g.Expect(b.Delete(t.Context(), backup)).To(Succeed())
	g.Expect(b.settle().Status.Passwords).To(HaveEach(HaveField("State", api.RotationApplied)))
	g.Expect(b.managers.requests["c1-3"].Accounts[replication]).To(And(HaveField("Current", "hunter-2"), HaveField("Previous", "")))
	g.Expect(b.events.Events).To(HaveLen(2))
	g.Expect([]string{<-b.events.Events, <-b.events.Events}).To(HaveExactElements(ContainSubstring(api.EventPasswordChanged), ContainSubstring(api.EventPasswordRetired)))
}

func TestAConvergedClusterCausesNoWritesAndANewManagerGetsThePasswords(t *testing.T) {
	g, b := NewWithT(t), newBench(t, aCluster())
	b.settle()
	b.Taken()
	b.restart()
	b.settle()
	g.Expect(b.managers.sent).To(Equal(3))
	delete(b.managers.requests, "c1-2")
	b.settle()
	g.Expect(b.managers.sent).To(Equal(4))
	g.Expect(b.Taken()).To(BeEmpty())
}

func TestAnOwnerThatDoesNotLogInIsNotApplied(t *testing.T) {
	g, b := NewWithT(t), newBench(t, aCluster())
	b.settle()
	b.managers.ownerFault = protocol.LoginOtherPassword
	got := b.settle().Status
	g.Expect(got.Passwords).To(ContainElement(And(HaveField("Account", app), HaveField("State", api.RotationFailed))))
	g.Expect(meta.FindStatusCondition(got.Conditions, api.ConditionPasswordsApplied).Reason).To(Equal(api.ReasonPasswordNotApplied))
	b.managers.ownerFault = ""
	g.Expect(b.settle().Status.Passwords).To(HaveEach(HaveField("State", api.RotationApplied)))
}

func TestTheLastReleasesManagersAreToldThatACopyNeedsThePassword(t *testing.T) {
	g, b := NewWithT(t), newBench(t, aCluster())
	b.settle()
	g.Expect(b.managers.requests).To(And(HaveLen(3), HaveEach(HaveField("CopyNeedsPassword", true))))
}

func TestAnotherRootSecretChangesThePassword(t *testing.T) {
	g, b := NewWithT(t), newBench(t, aCluster(), aSecret("mine", "", "hunter-2"))
	c := b.settle()
	c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "mine"}
	g.Expect(b.Update(t.Context(), c)).To(Succeed())
	b.Taken()
	g.Expect(b.settle().Status.Passwords[0]).To(And(HaveField("SecretName", "mine"), HaveField("State", api.RotationApplied)))
	g.Expect(b.managers.requests["c1-1"].Accounts[root].Current).To(Equal("hunter-2"))
	g.Expect(b.Taken()).NotTo(ContainElement(ContainSubstring("mine")))
}

func TestARecoveredClusterHasNoApplicationPasswordToFollow(t *testing.T) {
	c := aCluster()
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "old"}}
	got := newBench(t, c).settle().Status
	NewWithT(t).Expect(slices.ContainsFunc(got.Passwords, func(p api.BuiltinPassword) bool { return p.Account == app })).To(BeFalse())
	NewWithT(t).Expect(meta.IsStatusConditionTrue(got.Conditions, api.ConditionPasswordsApplied)).To(BeTrue())
}

func TestAnUnreadableOrForeignRecordIsANewBaseline(t *testing.T) {
	for _, content := range []string{"{", `{"clusterUID":"former","accounts":{"root":{"user":"root","current":"other"}}}`} {
		left := aSecret(aCluster().AppliedPasswordsSecretName(), "", "")
		left.Type, left.Data[recordKey] = recordType, []byte(content)
		b := newBench(t, aCluster(), left)
		NewWithT(t).Expect(b.reconcile()).To(Succeed())
		NewWithT(t).Expect(b.managers.requests["c1-1"].Accounts[root]).To(And(HaveField("Current", "hunter-1"), HaveField("Phase", stable)), content)
	}
}

func TestAUsersSecretWithTheRecordsNameIsNotWritten(t *testing.T) {
	g, name := NewWithT(t), aCluster().AppliedPasswordsSecretName()
	b := newBench(t, aCluster(), aSecret(name, "me", "mine"))
	g.Expect(b.reconcile()).To(MatchError(ContainSubstring(name)))
	g.Expect(b.Taken()).NotTo(ContainElement(ContainSubstring(name)))
	g.Expect(meta.FindStatusCondition(b.cluster().Status.Conditions, api.ConditionPasswordsApplied).Message).To(ContainSubstring("reserved"))
}

func TestTheStatusIsWrittenAlthoughOthersWroteDuringThePass(t *testing.T) {
	g, b := NewWithT(t), newBench(t, aCluster())
	stale, other := b.cluster(), b.cluster()
	other.Status.ReadyInstances = 3
	g.Expect(b.Status().Update(t.Context(), other)).To(Succeed())
	g.Expect(b.r.pass(t.Context(), stale, "")).To(BeZero())
	g.Expect(b.cluster().Status).To(And(HaveField("Passwords", HaveLen(4)), HaveField("ReadyInstances", BeEquivalentTo(3))))
}

func TestMissingSecretWarnsOnlyIfItWillNotBeGenerated(t *testing.T) {
	for name, tc := range map[string]struct {
		change   func(*api.Cluster)
		reason   string
		warnings int
	}{
		"a new Cluster":          {func(*api.Cluster) {}, api.ReasonPasswordChanging, 0},
		"with superuser access":  {func(c *api.Cluster) { c.Spec.EnableSuperuserAccess = true }, api.ReasonPasswordChanging, 0},
		"the user's Secret":      {func(c *api.Cluster) { c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "mine"} }, api.ReasonPasswordNotApplied, 1},
		"an established Cluster": {func(c *api.Cluster) { c.Status = aCluster().Status }, api.ReasonPasswordNotApplied, 1},
	} {
		t.Run(name, func(t *testing.T) {
			g, c := NewWithT(t), aCluster()
			c.Status = api.ClusterStatus{}
			tc.change(c)
			b := newBench(t, c)
			for account := range users {
				g.Expect(b.Delete(t.Context(), aSecret("c1-"+account, "", ""))).To(Succeed())
			}
			g.Expect(meta.FindStatusCondition(b.settle().Status.Conditions, api.ConditionPasswordsApplied).Reason).To(Equal(tc.reason))
			g.Expect(b.events.Events).To(HaveLen(tc.warnings))
		})
	}
}
