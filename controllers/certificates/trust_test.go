package certificates

import (
	"strings"
	"testing"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// issuer simulates cert-manager: it signs each request with its issuer's current CA.
type issuer struct {
	*bench
	own *pkitest.Authority
	// foreign signs for the user's issuer, which publishes its CA unless anonymous is set.
	foreign   *pkitest.Authority
	anonymous bool
}

func newIssuer(t *testing.T, change ...func(*api.CertificatesConfiguration)) *issuer {
	t.Helper()
	b := newBench(t)
	c := b.cluster(t)
	c.Spec.Certificates = &api.CertificatesConfiguration{}
	for _, f := range change {
		f(c.Spec.Certificates)
	}
	must(t, b.Update(t.Context(), c))
	c = b.cluster(t)
	c.Status.InstanceNames = []string{"c1-1", "c1-2"}
	must(t, b.Status().Update(t.Context(), c))
	return &issuer{bench: b, own: pkitest.New(t, "c1 certificate authority"), foreign: pkitest.New(t, "company")}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (i *issuer) secretNamed(t *testing.T, name string) *corev1.Secret {
	t.Helper()
	s := &corev1.Secret{}
	err := i.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: name}, s)
	if apierrors.IsNotFound(err) {
		return nil
	}
	must(t, err)
	return s
}

// put sets a Secret's data; nil deletes the Secret.
func (i *issuer) put(t *testing.T, name string, data map[string][]byte, labels map[string]string) {
	t.Helper()
	s := i.secretNamed(t, name)
	switch {
	case s == nil:
		must(t, i.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: labels}, Data: data}))
	case data == nil:
		must(t, i.Delete(t.Context(), s))
	default:
		s.Data = data
		must(t, i.Update(t.Context(), s))
	}
}

func data(id pki.Identity) map[string][]byte {
	return map[string][]byte{"tls.crt": id.Certificate, "tls.key": id.Key, "ca.crt": id.CA}
}

func authorityData(a *pkitest.Authority) map[string][]byte {
	return map[string][]byte{"tls.crt": a.Certificate, "tls.key": a.Key, "ca.crt": a.Certificate}
}

// sign issues the certificates that are missing or marked for reissue.
func (i *issuer) sign(t *testing.T, users ...*pkitest.Authority) {
	t.Helper()
	for _, c := range i.certificates(t) {
		if i.secretNamed(t, c.Spec.SecretName) != nil && !issuing(&c) {
			continue
		}
		signer := i.own
		switch name := objects.Authority(i.cluster(t), &c); {
		case c.Spec.IsCA:
			i.put(t, c.Spec.SecretName, authorityData(i.own), c.Spec.SecretTemplate.Labels)
			continue
		case name == "":
			signer = i.foreign
		case name != "c1-ca":
			signer = users[0]
		}
		content := data(signer.Issue(t, pkitest.Leaf{CommonName: c.Spec.CommonName, Hosts: c.Spec.DNSNames, NotAfter: end}))
		if signer == i.foreign && i.anonymous {
			delete(content, "ca.crt")
		}
		i.put(t, c.Spec.SecretName, content, c.Spec.SecretTemplate.Labels)
	}
	i.issue(t) // clears the Issuing condition
}

// mount makes instances use the current content of the Secrets. The kubelet does that at a different time for each.
func (i *issuer) mount(t *testing.T, instances ...string) {
	t.Helper()
	c := i.cluster(t)
	print := func(secret, key string) string {
		if s := i.secretNamed(t, secret); s != nil {
			return pki.Fingerprint(s.Data[key])
		}
		return ""
	}
	for _, name := range instances {
		i.used[name] = &protocol.Certificates{
			Manager: print(api.ServerTLSSecretName(name), "tls.crt"), Server: print(c.MySQLTLSSecretName(name), "tls.crt"),
			Replication: print(c.ReplicaTLSSecretName(), "tls.crt"),
			Trusted: protocol.TrustedCertificates{
				Control: print("c1-trust", api.TrustControl), Servers: print("c1-trust", api.TrustServers), Clients: print("c1-trust", api.TrustClients),
			},
		}
	}
}

// settle brings the Cluster to its steady state.
func (i *issuer) settle(t *testing.T, users ...*pkitest.Authority) {
	t.Helper()
	for range 3 {
		i.reconcile(t)
		i.sign(t, users...)
		i.mount(t, "c1-1", "c1-2")
	}
	i.reconcile(t)
	i.Taken()
}

// trusts counts the CAs in each bundle: control, servers and clients.
func (i *issuer) trusts(t *testing.T) [3]int {
	t.Helper()
	var n [3]int
	if s := i.secretNamed(t, "c1-trust"); s != nil {
		for k, key := range []string{api.TrustControl, api.TrustServers, api.TrustClients} {
			n[k] = strings.Count(string(s.Data[key]), "BEGIN CERTIFICATE")
		}
	}
	return n
}

func (i *issuer) issuing(t *testing.T) string {
	t.Helper()
	var names []string
	for _, c := range i.certificates(t) {
		if issuing(&c) {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestANewCAReachesApplicationsBeforeItIsUsed(t *testing.T) {
	i := newIssuer(t)
	i.settle(t)
	i.own = pkitest.New(t, "c1 certificate authority")
	ca, err := pki.Parse(i.own.Certificate)
	must(t, err)
	i.put(t, "c1-ca", authorityData(i.own), nil)
	for _, age := range []time.Duration{0, 90 * time.Second, 2 * time.Minute} {
		i.now = ca[0].NotBefore.Add(age)
		i.reconcile(t)
		i.mount(t, "c1-1", "c1-2")
		if got := i.issuing(t); (got != "") != (age == 2*time.Minute) {
			t.Errorf("after %s: issuing %q", age, got)
		}
	}
}

// While the CA's key is replaced, every certificate in use is trusted by every instance at all times.
func TestCARotationKeepsEveryCertificateTrusted(t *testing.T) {
	i := newIssuer(t)
	i.settle(t)
	if c := i.condition(t); c.Status != metav1.ConditionTrue || i.trusts(t) != [3]int{1, 1, 1} {
		t.Fatalf("steady state: %+v, trusted %v", c, i.trusts(t))
	}
	i.own = pkitest.New(t, "c1 certificate authority")
	i.put(t, "c1-ca", authorityData(i.own), nil)
	i.reconcile(t)
	if i.trusts(t) != [3]int{2, 2, 2} || i.issuing(t) != "" {
		t.Errorf("replaced: trusted %v, issuing %q", i.trusts(t), i.issuing(t))
	}
	if c := i.condition(t); c.Reason != api.ReasonCertificatePending || !strings.Contains(c.Message, "trust the new CA: c1-1, c1-2") {
		t.Errorf("replaced: %+v", c)
	}
	i.mount(t, "c1-1")
	i.reconcile(t)
	if c := i.condition(t); !strings.Contains(c.Message, "trust the new CA: c1-2") || i.issuing(t) != "" {
		t.Errorf("one trusts it: %+v, issuing %q", c, i.issuing(t))
	}
	delete(i.used, "c1-1") // unreachable: its trust bundle is unknown
	i.mount(t, "c1-2")
	i.reconcile(t)
	if c := i.condition(t); !strings.Contains(c.Message, "trust the new CA: c1-1") || i.issuing(t) != "" {
		t.Errorf("one is unreachable: %+v, issuing %q", c, i.issuing(t))
	}
	i.mount(t, "c1-1")
	i.reconcile(t)
	if got := i.issuing(t); got != "c1-1-server-tls c1-2-server-tls c1-client-tls c1-replication-tls" {
		t.Errorf("all trust it: issuing %q", got)
	}
	i.Taken()
	i.reconcile(t)
	if writes := i.Taken(); len(writes) > 1 { // the condition's text
		t.Errorf("requested again: %v", writes)
	}
	i.sign(t)
	i.mount(t, "c1-1")
	i.reconcile(t)
	if i.trusts(t) != [3]int{2, 2, 2} {
		t.Errorf("c1-2 presents a certificate of the old CA: trusted %v", i.trusts(t))
	}
	i.mount(t, "c1-2")
	i.reconcile(t)
	if c := i.condition(t); c.Status != metav1.ConditionTrue || i.trusts(t) != [3]int{1, 1, 1} {
		t.Errorf("at the end: %+v, trusted %v", c, i.trusts(t))
	}
	i.mount(t, "c1-1", "c1-2")
	i.Taken()
	for range 5 {
		i.reconcile(t)
	}
	if writes := i.Taken(); len(writes) > 0 {
		t.Errorf("writes in steady state: %v", writes)
	}
}

// Otherwise a kubelet takes a minute to notice a changed Secret.
func TestPodWithStaleSecretsIsAnnotatedOncePerChange(t *testing.T) {
	i := newIssuer(t)
	i.settle(t)
	for _, name := range []string{"c1-1", "c1-2"} {
		must(t, i.Create(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: map[string]string{api.LabelCluster: "c1"}}}))
	}
	content := func(name string) string {
		pod := &corev1.Pod{}
		must(t, i.Live.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: name}, pod))
		return pod.Annotations[api.AnnotationCertificates]
	}
	if i.reconcile(t); content("c1-1")+content("c1-2") != "" {
		t.Error("annotated although it uses the current content")
	}
	i.own = pkitest.New(t, "c1 certificate authority")
	i.put(t, "c1-ca", authorityData(i.own), nil)
	i.reconcile(t)
	first := content("c1-1")
	if first == "" || content("c1-2") == "" {
		t.Error("the trust bundle changed, but no Pod was annotated")
	}
	i.mount(t, "c1-1")
	i.Taken()
	i.reconcile(t)
	i.reconcile(t)
	if content("c1-1") != first || strings.Contains(strings.Join(i.Taken(), " "), "Pod") {
		t.Error("annotated again for the same content")
	}
	i.mount(t, "c1-2")
	i.reconcile(t)
	i.sign(t)
	if i.reconcile(t); content("c1-1") == first {
		t.Error("there are new certificates, but no Pod was annotated")
	}
}

// An old manager that does not report its trust bundle may keep running for a long time.
func TestOldManagerWithoutTrustReportStaysConnected(t *testing.T) {
	i := newIssuer(t)
	i.settle(t)
	i.used["c1-2"] = nil
	i.own = pkitest.New(t, "c1 certificate authority")
	i.put(t, "c1-ca", authorityData(i.own), nil)
	for range 3 {
		i.reconcile(t)
		i.mount(t, "c1-1")
	}
	if c := i.condition(t); i.issuing(t) != "" || !strings.Contains(c.Message, "c1-2") {
		t.Errorf("issuing %q, %+v", i.issuing(t), c)
	}
}

func TestFailedReissueIsRetriedAfterAnHour(t *testing.T) {
	i := newIssuer(t)
	i.settle(t)
	i.own = pkitest.New(t, "c1 certificate authority")
	i.put(t, "c1-ca", authorityData(i.own), nil)
	i.reconcile(t)
	i.mount(t, "c1-1", "c1-2")
	for _, c := range i.certificates(t) {
		c.Status.LastFailureTime = &metav1.Time{Time: i.now.Add(-time.Minute)}
		must(t, i.Status().Update(t.Context(), &c))
	}
	if result := i.reconcile(t); i.issuing(t) != "" || result.RequeueAfter != 59*time.Minute {
		t.Errorf("issuing %q, requeues after %s", i.issuing(t), result.RequeueAfter)
	}
	i.now = i.now.Add(time.Hour)
	if i.reconcile(t); i.issuing(t) == "" {
		t.Error("not tried again")
	}
}

func TestUserIssuerSignsOnlyServerCertificates(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) {
		s.IssuerRef = &api.IssuerReference{Name: "company", Kind: cmv1.ClusterIssuerKind}
	})
	i.settle(t)
	for _, c := range i.certificates(t) {
		want := cmmeta.IssuerReference{Name: "c1-ca", Kind: cmv1.IssuerKind, Group: "cert-manager.io"}
		if strings.HasSuffix(c.Name, "-mysql-tls") {
			want = cmmeta.IssuerReference{Name: "company", Kind: cmv1.ClusterIssuerKind, Group: "cert-manager.io"}
		}
		if !c.Spec.IsCA && c.Spec.IssuerRef != want {
			t.Errorf("%s is signed by %+v", c.Name, c.Spec.IssuerRef)
		}
	}
	if i.trusts(t) != [3]int{1, 2, 1} {
		t.Errorf("trusted %v: the user's issuer must be trusted only for server certificates", i.trusts(t))
	}
	if c := i.condition(t); c.Status != metav1.ConditionTrue {
		t.Errorf("condition %+v", c)
	}
}

func TestIssuerThatOmitsItsCANeedsServerCASecret(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) { s.IssuerRef = &api.IssuerReference{Name: "company"} })
	i.anonymous = true
	i.settle(t)
	if c := i.condition(t); c.Reason != api.ReasonCertificateUnusable || !strings.Contains(c.Message, "spec.certificates.serverCASecret") {
		t.Errorf("condition %+v", c)
	}
	c := i.cluster(t)
	c.Spec.Certificates.ServerCASecret = &corev1.LocalObjectReference{Name: "company-ca"}
	must(t, i.Update(t.Context(), c))
	i.put(t, "company-ca", map[string][]byte{"ca.crt": i.foreign.Certificate}, nil)
	i.settle(t)
	if c := i.condition(t); c.Status != metav1.ConditionTrue || i.trusts(t) != [3]int{1, 2, 1} {
		t.Errorf("condition %+v, trusted %v", c, i.trusts(t))
	}
}

func TestUserCAsSignAndAreTrusted(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) {
		s.ServerCASecret, s.ClientCASecret = &corev1.LocalObjectReference{Name: "mine"}, &corev1.LocalObjectReference{Name: "mine"}
	})
	mine := pkitest.New(t, "mine")
	i.put(t, "mine", map[string][]byte{"tls.crt": mine.Certificate, "tls.key": mine.Key}, nil)
	i.settle(t, mine)
	if c := i.condition(t); c.Status != metav1.ConditionTrue || i.trusts(t) != [3]int{1, 2, 2} {
		t.Fatalf("condition %+v, trusted %v", c, i.trusts(t))
	}
	if got := i.cluster(t).Status.Certificates.Expirations; len(got) != 9 || got["mine"] == "" {
		t.Errorf("expirations %v", got)
	}
	// The user replaces the CA's key. Its certificates are reissued once all instances trust the new one.
	mine = pkitest.New(t, "mine")
	i.put(t, "mine", map[string][]byte{"tls.crt": mine.Certificate, "tls.key": mine.Key}, nil)
	i.reconcile(t)
	i.mount(t, "c1-1", "c1-2")
	i.reconcile(t)
	if got := i.issuing(t); got != "c1-1-mysql-tls c1-2-mysql-tls c1-replica-tls" || i.trusts(t) != [3]int{1, 3, 3} {
		t.Errorf("issuing %q, trusted %v", got, i.trusts(t))
	}
	i.settle(t, mine)
	if i.trusts(t) != [3]int{1, 2, 2} {
		t.Errorf("at the end trusted %v", i.trusts(t))
	}
}

// An old certificate that a Pod still presents to clients must not give its CA access to the control API.
func TestOldCAStaysOnlyInBundlesThatNeedIt(t *testing.T) {
	i := newIssuer(t)
	i.settle(t)
	c := i.cluster(t)
	c.Spec.Certificates.IssuerRef = &api.IssuerReference{Name: "company"}
	must(t, i.Update(t.Context(), c))
	i.reconcile(t)
	i.sign(t)
	restarted := false
	mount := func() {
		old := map[string]string{}
		for _, name := range []string{"c1-1", "c1-2"} {
			old[name] = i.used[name].Server
		}
		i.mount(t, "c1-1", "c1-2")
		for name, server := range old {
			if !restarted { // their servers present the Secret that the Pods were created with
				i.used[name].Server = server
			}
		}
	}
	mount()
	i.own = pkitest.New(t, "c1 certificate authority")
	i.put(t, "c1-ca", authorityData(i.own), nil)
	for range 4 {
		i.reconcile(t)
		i.sign(t)
		mount()
	}
	i.reconcile(t)
	if n := i.trusts(t); n != [3]int{1, 3, 1} {
		t.Errorf("trusted %v: the old CA must now be trusted only for servers", n)
	}
	if c := i.condition(t); c.Status != metav1.ConditionTrue || !strings.Contains(c.Message, "stays trusted") || !strings.Contains(c.Message, "c1-1, c1-2") {
		t.Errorf("condition %+v", c)
	}
	restarted = true
	mount()
	i.reconcile(t)
	if c := i.condition(t); i.trusts(t) != [3]int{1, 2, 1} || strings.Contains(c.Message, "still") {
		t.Errorf("restarted: trusted %v, %+v", i.trusts(t), c)
	}
}

// The Issuer of that name is foreign. A certificate that it signed could impersonate the operator.
func TestForeignIssuerGetsNoRequests(t *testing.T) {
	i := newIssuer(t)
	must(t, i.Create(t.Context(), &cmv1.Issuer{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-ca"}}))
	i.reconcile(t)
	if n := len(i.certificates(t)); n > 0 {
		t.Errorf("%d certificates were requested", n)
	}
	if c := i.condition(t); c.Reason != api.ReasonForeignObject {
		t.Errorf("condition %+v", c)
	}
}

// The issuer publishes the leaf certificate as its CA, so no peer would accept it.
func TestIssuerWithoutCAIsRejected(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) { s.IssuerRef = &api.IssuerReference{Name: "self"} })
	i.settle(t)
	for _, name := range []string{"c1-1-mysql-tls", "c1-2-mysql-tls"} {
		content := i.secretNamed(t, name).Data
		content["ca.crt"] = content["tls.crt"]
		i.put(t, name, content, nil)
	}
	i.reconcile(t)
	if c := i.condition(t); c.Reason != api.ReasonCertificateUnusable || !strings.Contains(c.Message, "the issuer self") {
		t.Errorf("condition %+v", c)
	}
}

// A CA is rotated by putting both CAs in one Secret. The old one may have expired.
func TestExpiredCABesideTheNewOneIsAccepted(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) {
		s.ServerCASecret, s.ServerTLSSecret = &corev1.LocalObjectReference{Name: "ca"}, &corev1.LocalObjectReference{Name: "server"}
	})
	former, next := pkitest.New(t, "servers"), pkitest.New(t, "servers")
	i.put(t, "server", data(former.Issue(t, pkitest.Leaf{Hosts: []string{"*.shop.svc"}, NotAfter: end})), nil)
	i.put(t, "ca", map[string][]byte{"ca.crt": append(append([]byte{}, former.Certificate...), next.Certificate...)}, nil)
	i.settle(t)
	if c := i.condition(t); c.Status != metav1.ConditionTrue || i.trusts(t) != [3]int{1, 3, 1} {
		t.Errorf("condition %+v, trusted %v", c, i.trusts(t))
	}
	leaf := former.Issue(t, pkitest.Leaf{CommonName: "not a CA", NotAfter: i.now.Add(-time.Hour)})
	i.put(t, "ca", map[string][]byte{"ca.crt": append(append([]byte{}, leaf.Certificate...), former.Certificate...)}, nil)
	i.settle(t)
	if c := i.condition(t); c.Status != metav1.ConditionTrue {
		t.Errorf("the expired CA comes first: %+v", c)
	}
}

// A certificate that is no longer wanted is not renewed forever. It is deleted once no Pod mounts it.
func TestUnwantedCertificateIsDeletedOnceUnmounted(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) { s.IssuerRef = &api.IssuerReference{Name: "company"} })
	i.settle(t)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-1", Labels: map[string]string{api.LabelCluster: "c1"}}}
	pod.Spec.Volumes = []corev1.Volume{{Name: "mysql-tls", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "c1-1-mysql-tls"}}}}
	must(t, i.Create(t.Context(), pod))
	c := i.cluster(t)
	c.Spec.Certificates = nil
	must(t, i.Update(t.Context(), c))
	names := func() string {
		var names []string
		for _, c := range i.certificates(t) {
			names = append(names, c.Name)
		}
		return strings.Join(names, " ")
	}
	i.reconcile(t)
	if got := names(); got != "c1-1-mysql-tls c1-1-server-tls c1-2-server-tls c1-ca c1-client-tls c1-replication-tls" {
		t.Errorf("a Pod mounts one of two: %s", got)
	}
	must(t, i.Delete(t.Context(), pod))
	i.reconcile(t)
	if got := names(); got != "c1-1-server-tls c1-2-server-tls c1-ca c1-client-tls c1-replication-tls" {
		t.Errorf("no Pod mounts any: %s", got)
	}
}

// Covers the four user-provided Secrets and every way in which they can be invalid.
func TestUserCertificatesAreUsedOrRejected(t *testing.T) {
	ref := func(name string) *corev1.LocalObjectReference { return &corev1.LocalObjectReference{Name: name} }
	i := newIssuer(t, func(s *api.CertificatesConfiguration) {
		s.ServerCASecret, s.ServerTLSSecret, s.ClientCASecret, s.ReplicationTLSSecret = ref("server-ca"), ref("server"), ref("client-ca"), ref("replica")
		s.ServerAltDNSNames = []string{"db.example.com", "*.db.example.com"}
	})
	i.reconcile(t)
	if c := i.condition(t); c.Reason != api.ReasonCertificateSecretMissing || strings.Count(c.Message, "does not exist: create it with") != 4 {
		t.Errorf("condition %+v", c)
	}
	if e := <-i.events.Events; !strings.Contains(e, api.ReasonCertificateSecretMissing) {
		t.Errorf("event %q", e)
	}
	servers, clients := pkitest.New(t, "servers"), pkitest.New(t, "clients")
	hosts := []string{"*.shop.svc", "db.example.com", "*.db.example.com"}
	server := pkitest.Leaf{CommonName: "db", Hosts: hosts, NotAfter: end}
	replica := pkitest.Leaf{CommonName: api.SubjectReplication, NotAfter: end}
	good := func() map[string]map[string][]byte {
		return map[string]map[string][]byte{
			"server-ca": {"ca.crt": servers.Certificate}, "client-ca": {"ca.crt": clients.Certificate},
			"server": data(servers.Issue(t, server)), "replica": data(clients.Issue(t, replica)),
		}
	}
	state := func(secrets map[string]map[string][]byte) *metav1.Condition {
		for name, content := range secrets {
			i.put(t, name, content, nil)
		}
		i.settle(t)
		return i.condition(t)
	}
	if c := state(good()); c.Status != metav1.ConditionTrue || i.trusts(t) != [3]int{1, 2, 2} {
		t.Fatalf("condition %+v, trusted %v", c, i.trusts(t))
	}
	for name, tc := range map[string]struct {
		change func(map[string]map[string][]byte)
		says   []string
	}{
		"a key is missing": {func(s map[string]map[string][]byte) { delete(s["server"], "tls.key") }, []string{"Secret server,", "serverTLSSecret", "tls.key missing or empty"}},
		"words":            {func(s map[string]map[string][]byte) { s["replica"]["tls.crt"] = []byte("words") }, []string{"Secret replica,", "holds no certificate"}},
		"a byte order mark in a file that mysqld reads": {func(s map[string]map[string][]byte) {
			s["server"]["tls.key"] = append([]byte("\ufeff"), s["server"]["tls.key"]...)
		}, []string{"Secret server,", "tls.key begins with a byte order mark"}},
		"mismatched key": {func(s map[string]map[string][]byte) { s["server"]["tls.key"] = s["replica"]["tls.key"] }, []string{"do not match"}},
		"not for all instances": {func(s map[string]map[string][]byte) {
			s["server"] = data(servers.Issue(t, pkitest.Leaf{CommonName: "db", Hosts: []string{"c1-1.shop.svc"}, NotAfter: end}))
		}, []string{"not valid for c1-2.shop.svc, db.example.com, *.db.example.com"}},
		"signed by another CA": {func(s map[string]map[string][]byte) { s["server"] = data(clients.Issue(t, server)) }, []string{"cannot be verified with the CA in Secret server-ca"}},
		"wrong subject": {func(s map[string]map[string][]byte) {
			s["replica"] = data(clients.Issue(t, pkitest.Leaf{CommonName: "app", NotAfter: end}))
		}, []string{`"CN=app"`, "cnmsql-replication"}},
		"expired": {func(s map[string]map[string][]byte) {
			s["server"] = data(servers.Issue(t, pkitest.Leaf{Hosts: hosts, NotAfter: i.now.Add(-time.Hour)}))
		}, []string{"expired at"}},
		"not a CA": {func(s map[string]map[string][]byte) { s["client-ca"]["ca.crt"] = s["replica"]["tls.crt"] }, []string{"Secret client-ca,", "not a CA certificate"}},
	} {
		t.Run(name, func(t *testing.T) {
			wrong := good()
			tc.change(wrong)
			c := state(wrong)
			if c.Status != metav1.ConditionFalse || c.Reason != api.ReasonCertificateUnusable {
				t.Errorf("condition %+v", c)
			}
			for _, text := range tc.says {
				if !strings.Contains(c.Message, text) {
					t.Errorf("%q is not in: %s", text, c.Message)
				}
			}
			if c := state(good()); c.Status != metav1.ConditionTrue {
				t.Errorf("fixed: %+v", c)
			}
		})
	}
}

// Replacing a CA before its certificates must not disconnect the servers that still present them.
func TestUserCAIsTrustedWhileItsCertificateIsInUse(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) {
		s.ServerCASecret, s.ServerTLSSecret = &corev1.LocalObjectReference{Name: "ca"}, &corev1.LocalObjectReference{Name: "server"}
	})
	former, next := pkitest.New(t, "servers"), pkitest.New(t, "servers")
	leaf := pkitest.Leaf{Hosts: []string{"*.shop.svc"}, NotAfter: end}
	i.put(t, "ca", map[string][]byte{"ca.crt": former.Certificate}, nil)
	i.put(t, "server", data(former.Issue(t, leaf)), nil)
	i.settle(t)
	i.put(t, "ca", map[string][]byte{"ca.crt": next.Certificate}, nil)
	i.settle(t)
	if c := i.condition(t); i.trusts(t) != [3]int{1, 3, 1} || !strings.Contains(c.Message, "cannot be verified") {
		t.Errorf("trusted %v, %+v", i.trusts(t), c)
	}
	i.put(t, "server", data(next.Issue(t, leaf)), nil)
	i.settle(t)
	if c := i.condition(t); i.trusts(t) != [3]int{1, 2, 1} || c.Status != metav1.ConditionTrue {
		t.Errorf("trusted %v, %+v", i.trusts(t), c)
	}
	i.now = end.Add(-10 * day)
	i.reconcile(t)
	if c := i.condition(t); c.Reason != api.ReasonCertificateExpiring || !strings.Contains(c.Message, "Secret server, which you must renew, expires at") {
		t.Errorf("ten days before expiry: %+v", c)
	}
}

// A certificate that is valid for a few days never has 15 days left, but is renewed in time.
func TestShortLivedUserCertificateIsNotAlwaysExpiring(t *testing.T) {
	i := newIssuer(t, func(s *api.CertificatesConfiguration) {
		s.ServerCASecret, s.ServerTLSSecret = &corev1.LocalObjectReference{Name: "ca"}, &corev1.LocalObjectReference{Name: "server"}
	})
	ca := pkitest.New(t, "servers")
	i.put(t, "ca", map[string][]byte{"ca.crt": ca.Certificate}, nil)
	i.put(t, "server", data(ca.Issue(t, pkitest.Leaf{Hosts: []string{"*.shop.svc"}, NotBefore: end.Add(-7 * day), NotAfter: end})), nil)
	for left, warned := range map[time.Duration]bool{7 * day: false, 2 * day: false, day: true} {
		i.now = end.Add(-left)
		i.settle(t)
		if c := i.condition(t); strings.Contains(c.Message, "Secret server, which you must renew") != warned {
			t.Errorf("%s before expiry: %+v", left, c)
		}
	}
}
