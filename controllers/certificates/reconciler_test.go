package certificates

import (
	"context"
	"strings"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/protocol"
)

type bench struct {
	*fakeapi.Server
	r         *Reconciler
	events    *events.FakeRecorder
	installed bool
	now       time.Time
	// used holds the certificates that the reachable instances report.
	used map[string]*protocol.Certificates
}

// Report implements Instances.
func (b *bench) Report(_ types.NamespacedName, instance string) (protocol.Report, time.Duration, bool) {
	used, heard := b.used[instance]
	return protocol.Report{Instance: instance, Certificates: used}, time.Second, heard
}

func newBench(t *testing.T, existing ...client.Object) *bench {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1", Generation: 1}}
	c.Spec.Instances = 2
	c.Spec.Storage.Size = resource.MustParse("1Gi")
	recorder := events.NewFakeRecorder(20)
	b := &bench{Server: fakeapi.New(t, append(existing, c)...), events: recorder, installed: true, now: end.Add(-80 * day), used: map[string]*protocol.Certificates{}}
	b.r = &Reconciler{Client: b.Server, Live: b.Live, Instances: b, Events: recorder, CertManager: func() (bool, error) { return b.installed, nil }, Now: func() time.Time { return b.now }}
	return b
}

func (b *bench) reconcile(t *testing.T) ctrl.Result {
	t.Helper()
	result, err := b.r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "shop", Name: "c1"}})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func (b *bench) cluster(t *testing.T) *api.Cluster {
	t.Helper()
	c := &api.Cluster{}
	if err := b.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1"}, c); err != nil {
		t.Fatal(err)
	}
	return c
}

func (b *bench) condition(t *testing.T) *metav1.Condition {
	t.Helper()
	return meta.FindStatusCondition(b.cluster(t).Status.Conditions, api.ConditionCertificatesReady)
}

func (b *bench) certificates(t *testing.T) []cmv1.Certificate {
	t.Helper()
	list := &cmv1.CertificateList{}
	if err := b.List(t.Context(), list); err != nil {
		t.Fatal(err)
	}
	return list.Items
}

const day = 24 * time.Hour

var end = time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)

// issue simulates cert-manager.
func (b *bench) issue(t *testing.T) {
	t.Helper()
	for _, c := range b.certificates(t) {
		c.Status.NotAfter, c.Status.RenewalTime = &metav1.Time{Time: end}, &metav1.Time{Time: end.Add(-30 * day)}
		c.Status.Conditions = []cmv1.CertificateCondition{{
			Type: cmv1.CertificateConditionReady, Status: cmmeta.ConditionTrue, ObservedGeneration: c.Generation,
		}}
		if err := b.Status().Update(t.Context(), &c); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCertificatesAreRequestedBeforeInstancesExist(t *testing.T) {
	b := newBench(t)
	if result := b.reconcile(t); result.RequeueAfter != 0 {
		t.Errorf("polls every %s", result.RequeueAfter)
	}
	var names []string
	for _, c := range b.certificates(t) {
		names = append(names, c.Name)
	}
	if got := strings.Join(names, " "); got != "c1-1-server-tls c1-2-server-tls c1-ca c1-client-tls c1-replication-tls" {
		t.Errorf("certificates %s", got)
	}
	if c := b.condition(t); c.Reason != api.ReasonCertificatePending || !strings.Contains(c.Message, "c1-2-server-tls") {
		t.Errorf("condition %+v", c)
	}
	b.issue(t)
	b.reconcile(t)
	if c := b.condition(t); c.Status != metav1.ConditionTrue {
		t.Errorf("condition %+v", c)
	}
	if got := b.cluster(t).Status.Certificates.Expirations; len(got) != 5 || got["c1-ca"] != "2027-03-01T12:00:00Z" {
		t.Errorf("expirations %v", got)
	}
	b.Taken()
	for range 10 {
		b.reconcile(t)
	}
	if writes := b.Taken(); len(writes) > 0 {
		t.Errorf("writes in steady state: %v", writes)
	}
}

// noting is a client that reports each read.
type noting struct {
	client.Client
	from client.Reader
	note func(runtime.Object)
}

func (n noting) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	n.note(o)
	return n.from.Get(ctx, key, o, opts...)
}

func (n noting) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	n.note(list)
	return n.from.List(ctx, list, opts...)
}

func TestSteadyStateReadsCertificatesOnlyFromTheCache(t *testing.T) {
	b := newBench(t)
	b.reconcile(t)
	b.issue(t)
	b.reconcile(t)
	uncached := func(o runtime.Object) {
		if kind, err := b.GroupVersionKindFor(o); err != nil || kind.Group == cmv1.SchemeGroupVersion.Group {
			t.Errorf("a %s was read from the API server (%v)", kind.Kind, err)
		}
	}
	b.r.Live = noting{from: b.Live, note: uncached}
	b.r.Client = noting{Client: b.Server, from: b.Server, note: func(o runtime.Object) {
		// The operator's client has no cache for these.
		if _, ok := o.(runtime.Unstructured); ok {
			uncached(o)
		}
	}}
	b.reconcile(t)
}

func TestAddedDNSNameRequestsANewCertificate(t *testing.T) {
	b := newBench(t)
	b.reconcile(t)
	b.issue(t)
	c := b.cluster(t)
	c.Spec.Certificates = &api.CertificatesConfiguration{ServerAltDNSNames: []string{"db.example.com"}}
	if err := b.Update(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	b.Taken()
	b.reconcile(t)
	for _, c := range b.certificates(t) {
		asks := strings.Contains(strings.Join(c.Spec.DNSNames, " "), "db.example.com")
		if asks != strings.HasSuffix(c.Name, "-server-tls") {
			t.Errorf("%s requests %v", c.Name, c.Spec.DNSNames)
		}
	}
}

func TestMissingCertManagerIsReportedOnceAndDetectedLater(t *testing.T) {
	b := newBench(t)
	b.installed = false
	for range 3 {
		if result := b.reconcile(t); result.RequeueAfter < 30*time.Second {
			t.Errorf("requeues after %s", result.RequeueAfter)
		}
	}
	if c := b.condition(t); c.Reason != api.ReasonCertManagerMissing || !strings.Contains(c.Message, "install cert-manager") {
		t.Errorf("condition %+v", c)
	}
	if len(b.events.Events) != 1 || len(b.Taken()) != 1 {
		t.Error("the event was repeated")
	}
	b.installed = true
	b.reconcile(t)
	if n := len(b.certificates(t)); n != 5 {
		t.Errorf("%d certificates", n)
	}
}

func TestForeignCertificateIsLeftAlone(t *testing.T) {
	foreign := &cmv1.Certificate{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-client-tls"}}
	foreign.Spec.CommonName = "else"
	b := newBench(t, foreign)
	b.reconcile(t)
	if c := b.condition(t); c.Reason != api.ReasonForeignObject || !strings.Contains(c.Message, "c1-client-tls") {
		t.Errorf("condition %+v", c)
	}
	if e := <-b.events.Events; !strings.Contains(e, api.EventForeignObject) {
		t.Errorf("event %q", e)
	}
	for _, c := range b.certificates(t) {
		if c.Name == "c1-client-tls" && c.Spec.CommonName != "else" {
			t.Error("the foreign Certificate was changed")
		}
	}
}

func TestIssued(t *testing.T) {
	with := func(status cmmeta.ConditionStatus, observed int64) *cmv1.Certificate {
		c := &cmv1.Certificate{ObjectMeta: metav1.ObjectMeta{Generation: 2}}
		c.Status.Conditions = []cmv1.CertificateCondition{{Type: cmv1.CertificateConditionReady, Status: status, ObservedGeneration: observed, Message: "why"}}
		return c
	}
	for _, tc := range []struct {
		name string
		cert *cmv1.Certificate
		is   bool
	}{
		{"not seen yet", nil, false},
		{"no status", &cmv1.Certificate{}, false},
		{"issued", with(cmmeta.ConditionTrue, 2), true},
		{"issued for the previous request", with(cmmeta.ConditionTrue, 1), false},
		{"not issued", with(cmmeta.ConditionFalse, 2), false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			is, why := issued(tc.cert)
			if is != tc.is || (!is && why == "") {
				t.Errorf("issued %v, %q", is, why)
			}
		})
	}
}

// A failed renewal goes unnoticed until connections fail. So it is reported once, halfway to the expiry.
func TestOverdueRenewalIsReported(t *testing.T) {
	b := newBench(t)
	b.reconcile(t)
	b.issue(t)
	if result := b.reconcile(t); result.RequeueAfter != 65*day || b.condition(t).Status != metav1.ConditionTrue {
		t.Errorf("80 days before expiry: requeues after %s, condition %+v", result.RequeueAfter, b.condition(t))
	}
	b.now = end.Add(-15 * day)
	for range 3 {
		if result := b.reconcile(t); result.RequeueAfter != 0 {
			t.Errorf("requeues after %s", result.RequeueAfter)
		}
	}
	c := b.condition(t)
	if c.Status != metav1.ConditionFalse || c.Reason != api.ReasonCertificateExpiring || !strings.Contains(c.Message, "c1-2-server-tls expires at 2027-03-01T12:00:00Z") {
		t.Errorf("15 days before expiry: %+v", c)
	}
	warned := 0
	for len(b.events.Events) > 0 {
		if strings.Contains(<-b.events.Events, api.ReasonCertificateExpiring) {
			warned++
		}
	}
	if warned != 1 {
		t.Errorf("%d events", warned)
	}
}
