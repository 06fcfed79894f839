package sourcesecrets

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/protocol"
)

// managers are still provisioning. The named ones fail to store an access, or do not report.
type managers struct {
	mu              sync.Mutex
	access          map[string]protocol.SourceAccess
	sent            int
	failing, silent string
}

func (m *managers) SetSourceAccess(_ context.Context, _ types.NamespacedName, instance string, a protocol.SourceAccess) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.sent++; instance == m.failing {
		return errors.New("no space left on device")
	}
	m.access[instance] = a
	return nil
}

func (m *managers) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := protocol.Report{SourceAccess: m.access[instance].Version, Provision: &protocol.Provision{Step: protocol.StepCheckingSource}}
	return r, 0, instance != m.silent
}

type bench struct {
	*fakeapi.Server
	t        *testing.T
	r        *reconciler
	managers *managers
	events   *events.FakeRecorder
	now      time.Time
}

var key = client.ObjectKey{Namespace: "shop", Name: "c1"}

func password(text string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "old"}, Data: map[string][]byte{"p": []byte(text)}}
}

// newBench has a writable Cluster that names a source for a later demotion.
func newBench(t *testing.T) *bench {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name, UID: "uid"}}
	c.Spec.Replica = &api.ReplicaConfiguration{Source: "old", Enabled: new(false)}
	c.Spec.ExternalClusters = []api.ExternalCluster{{
		Name: "old", Password: &api.SecretKeySelector{Name: "old", Key: "p"},
		ConnectionParameters: &api.ConnectionParameters{Host: "db.example", User: "repl", SSLMode: api.SSLRequired},
	}}
	c.Status.InstanceNames = []string{"c1-1", "c1-2"}
	b := &bench{
		Server: fakeapi.New(t, c, password("hunter-1")), t: t, events: events.NewFakeRecorder(20), now: time.Unix(1e9, 0),
		managers: &managers{access: map[string]protocol.SourceAccess{}},
	}
	b.restart()
	return b
}

func (b *bench) restart() {
	b.r = &reconciler{client: b.Server, live: b.Live, metadata: b.Live, events: b.events, instances: b.managers, now: func() time.Time { return b.now }}
}

func (b *bench) cluster() *api.Cluster {
	c := &api.Cluster{}
	NewWithT(b.t).Expect(b.Live.Get(b.t.Context(), key, c)).To(Succeed())
	return c
}

func (b *bench) update(o client.Object) {
	NewWithT(b.t).Expect(b.Live.Update(b.t.Context(), o)).To(Succeed())
}

// expect runs a pass, and checks the condition's reason and each instance's password.
func (b *bench) expect(reason string, passwords ...string) ctrl.Result {
	b.t.Helper()
	g := NewWithT(b.t)
	result, err := b.r.Reconcile(b.t.Context(), ctrl.Request{NamespacedName: key})
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect([]string{b.managers.access["c1-1"].Password, b.managers.access["c1-2"].Password}).To(Equal(passwords))
	conditions := b.cluster().Status.Conditions
	g.Expect(fmt.Sprint(conditions)).NotTo(ContainSubstring("hunter"))
	if reason == "" {
		g.Expect(conditions).To(BeEmpty())
		return result
	}
	g.Expect(meta.FindStatusCondition(conditions, api.ConditionSourceSecretsReady)).To(HaveField("Reason", reason))
	g.Expect(meta.IsStatusConditionTrue(conditions, api.ConditionSourceSecretsReady)).To(Equal(reason == api.ReasonReconciled))
	return result
}

func TestCredentialsAreSentOnlyAfterAChangeOrTheRestartOfAManager(t *testing.T) {
	g, b := NewWithT(t), newBench(t)
	b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
	b.Taken()
	b.restart()
	b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
	labelled := password("hunter-1")
	labelled.Labels = map[string]string{"team": "shop"}
	b.update(labelled)
	b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
	b.r.live = nil // an idle pass reads no Secret
	g.Expect(b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")).To(BeZero())
	g.Expect(b.managers.sent).To(Equal(2))
	g.Expect(b.Taken()).To(BeEmpty())

	b.r.live = b.Live
	b.update(password("hunter-2"))
	b.expect(api.ReasonReconciled, "hunter-2", "hunter-2")
	delete(b.managers.access, "c1-2")
	b.expect(api.ReasonReconciled, "hunter-2", "hunter-2")
	g.Expect(b.managers.sent).To(Equal(5))
}

func TestABrokenSecretLeavesTheLastValidCredentialsInUse(t *testing.T) {
	g, b := NewWithT(t), newBench(t)
	b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
	b.update(password("hunter-2\n"))
	delete(b.managers.access, "c1-2")
	b.expect(api.ReasonSourceSecretInvalid, "hunter-1", "hunter-1")
	b.restart()
	b.expect(api.ReasonSourceSecretInvalid, "hunter-1", "hunter-1")
	g.Expect(b.events.Events).To(HaveLen(1))
	g.Expect(b.Live.Delete(t.Context(), password(""))).To(Succeed())
	b.expect(api.ReasonSourceSecretInvalid, "hunter-1", "hunter-1")
	g.Expect(b.Live.Create(t.Context(), password("hunter-2"))).To(Succeed())
	b.expect(api.ReasonReconciled, "hunter-2", "hunter-2")
}

func TestCredentialsAreWithdrawnWithTheConnection(t *testing.T) {
	for _, remove := range []func(*api.ClusterSpec){
		func(s *api.ClusterSpec) { s.Replica = nil },
		func(s *api.ClusterSpec) { s.ExternalClusters[0].ConnectionParameters = nil },
	} {
		b := newBench(t)
		b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
		c := b.cluster()
		remove(&c.Spec)
		b.update(c)
		b.expect("", "", "")
	}
}

func TestAnInstanceThatLacksTheCredentialsIsReportedAndDelaysNoOther(t *testing.T) {
	g, b := NewWithT(t), newBench(t)
	b.managers.silent = "c1-1"
	b.expect(api.ReasonReconciled, "", "hunter-1")
	b.managers.silent, b.managers.failing = "", "c1-1"
	g.Expect(b.expect(api.ReasonApplyFailed, "", "hunter-1").RequeueAfter).To(Equal(sendAgain))
	b.managers.failing = ""
	b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
}

func TestAChangeOfPrimaryDelaysTheConditionButNotTheCredentials(t *testing.T) {
	g, b := NewWithT(t), newBench(t)
	c := b.cluster()
	c.Status.CurrentPrimaryTimestamp = new(metav1.NewMicroTime(b.now))
	g.Expect(b.Live.Status().Update(t.Context(), c)).To(Succeed())
	g.Expect(b.expect("", "hunter-1", "hunter-1").RequeueAfter).NotTo(BeZero())
	b.now = b.now.Add(time.Minute)
	b.expect(api.ReasonReconciled, "hunter-1", "hunter-1")
}

func TestAMissingSecretOfAFollowedStoreIsReported(t *testing.T) {
	b := newBench(t)
	c := b.cluster()
	store := api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups", EncryptionKey: &api.SecretKeySelector{Name: "old", Key: "p"}}}
	c.Spec.Replica.Enabled, c.Spec.ExternalClusters = nil, []api.ExternalCluster{{Name: "old", Store: store}}
	b.update(c)
	b.update(password(""))
	b.expect(api.ReasonSourceSecretInvalid, "", "")
	b.update(password("hunter-2"))
	b.expect("", "", "")
}

func TestAnImportHasCredentialsOnlyUntilTheClusterIsEstablished(t *testing.T) {
	g, b := NewWithT(t), newBench(t)
	const long = "hunter-with-more-bytes-than-replication-accepts"
	c := b.cluster()
	c.Spec.Replica = nil
	c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: &api.Import{BackupReference: api.BackupReference{Source: "old"}}}}
	b.update(c)
	b.update(password(long))
	b.expect(api.ReasonReconciled, long, long)

	c = b.cluster()
	c.Status.CurrentPrimary = "c1-1"
	g.Expect(b.Live.Status().Update(t.Context(), c)).To(Succeed())
	b.expect("", "", "")
	g.Expect(b.Live.Delete(t.Context(), password(""))).To(Succeed())
	b.expect("", "", "")
}
