package suite

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/lab/dial"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// serial returns a certificate's serial number.
func serial(t *testing.T, e *framework.Environment, key client.ObjectKey, secret string) string {
	t.Helper()
	s := &corev1.Secret{}
	must(t, e.Client.Get(t.Context(), named(key, secret), s))
	block, _ := pem.Decode(s.Data[corev1.TLSCertKey])
	if block == nil {
		t.Fatalf("the Secret %s holds no certificate", secret)
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	must(t, err)
	return cert.SerialNumber.String()
}

// renew makes cert-manager reissue a certificate, as it does before expiry, and waits for that.
func renew(t *testing.T, e *framework.Environment, key client.ObjectKey, certificates ...string) {
	t.Helper()
	before := map[string]string{}
	for _, name := range certificates {
		before[name] = serial(t, e, key, name)
		triggerRenewal(t, e, named(key, name))
	}
	for _, name := range certificates {
		g := NewWithT(t)
		g.Eventually(func() string { return serial(t, e, key, name) }, readyWithin, "200ms").ShouldNot(Equal(before[name]), "cert-manager reissues %s", name)
		// Until it finishes, cert-manager would recreate a deleted Secret with the same content.
		g.Eventually(func() bool { return issuing(t, e, named(key, name)) }, readyWithin, "200ms").Should(BeFalse(), "cert-manager has finished with %s", name)
	}
}

// triggerRenewal triggers cert-manager's renewal of a certificate.
func triggerRenewal(t *testing.T, e *framework.Environment, certificate client.ObjectKey) {
	t.Helper()
	_, err := e.Kubectl(t.Context(), "-n", certificate.Namespace, "patch", "certificate", certificate.Name, "--subresource=status", "--type=json", "-p",
		`[{"op":"add","path":"/status/conditions/-","value":{"type":"Issuing","status":"True","reason":"ManuallyTriggered","message":"by a test","lastTransitionTime":"2026-01-01T00:00:00Z"}}]`)
	must(t, err)
}

// issuing reports whether cert-manager is issuing a certificate.
func issuing(t *testing.T, e *framework.Environment, certificate client.ObjectKey) bool {
	t.Helper()
	c := &unstructured.Unstructured{}
	c.SetAPIVersion("cert-manager.io/v1")
	c.SetKind("Certificate")
	must(t, e.Client.Get(t.Context(), certificate, c))
	conditions, _, err := unstructured.NestedSlice(c.Object, "status", "conditions")
	must(t, err)
	return slices.ContainsFunc(conditions, func(condition any) bool {
		of, _ := condition.(map[string]any)
		return of["type"] == "Issuing" && of["status"] == "True"
	})
}

// shown returns the issuer's common name and the serial number of an instance's server certificate.
func shown(t *testing.T, e *framework.Environment, key client.ObjectKey, instance string) (signer, number string) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	direct, state, err := db.OpenSeeing(instance)
	must(t, err)
	defer direct.Close()
	NewWithT(t).Eventually(func() error { return direct.PingContext(t.Context()) }, "20s", "100ms").Should(Succeed())
	leaf := state().PeerCertificates[0]
	return leaf.Issuer.CommonName, leaf.SerialNumber.String()
}

func certificatesReady(t *testing.T, e *framework.Environment, key client.ObjectKey) (reason, message string) {
	t.Helper()
	c := meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionCertificatesReady)
	if c == nil {
		return "", ""
	}
	return c.Reason, c.Message
}

func certificatesChangeUnderWrites(t *testing.T) {
	e := environment(t)
	key := create(t, e, newCluster("certified", 2))
	ready(t, e, key)
	t.Run("the CA", func(t *testing.T) { caIsReplacedUnnoticed(t, e, key) })
	t.Run("the user's own", func(t *testing.T) { userProvidedCertificates(t, e, key) })
}

// replaceCA renews the CA, replaces its key, and waits until all servers use new certificates and the former CA is
// no longer trusted.
func replaceCA(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	g, instances := NewWithT(t), status(t, e, key).Status.InstanceNames
	since := map[string]string{}
	for _, instance := range instances {
		_, since[instance] = shown(t, e, key, instance)
	}
	trusts := func() int {
		s := &corev1.Secret{}
		must(t, e.Client.Get(t.Context(), named(key, key.Name+"-trust"), s))
		return strings.Count(string(s.Data[api.TrustControl]), "BEGIN CERTIFICATE")
	}
	renew(t, e, key, key.Name+"-ca")
	former := serial(t, e, key, key.Name+"-ca")
	// While its cache still shows the renewal, cert-manager restores a deleted Secret unchanged. That one is deleted again.
	g.Eventually(func() (string, error) {
		s := &corev1.Secret{}
		if err := client.IgnoreNotFound(e.Client.Get(t.Context(), named(key, key.Name+"-ca"), s)); err != nil || len(s.Data) == 0 {
			return former, err
		}
		if now := serial(t, e, key, key.Name+"-ca"); now != former {
			return now, nil
		}
		return former, e.Client.Delete(t.Context(), s, client.Preconditions{UID: &s.UID})
	}, readyWithin, "200ms").ShouldNot(Equal(former), "cert-manager generates a new key for the CA")
	g.Eventually(trusts, "60s", "200ms").Should(BeNumerically(">", 1), "both CAs are trusted")
	for _, instance := range instances {
		g.Eventually(func() string {
			_, number := shown(t, e, key, instance)
			return number
		}, "5m", "1s").ShouldNot(Equal(since[instance]), "the server of %s uses its new certificate", instance)
	}
	g.Eventually(trusts, "3m", "1s").Should(Equal(1), "the former CA is no longer trusted")
}

// The CA is renewed, then its key is replaced, which reissues every certificate. No connection is lost, no instance is
// promoted, and new connections get the new certificates.
func caIsReplacedUnnoticed(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	before := status(t, e, key).Status
	name := replica(t, e, key)
	db, err := e.Database(t.Context(), key)
	must(t, err)
	direct, err := db.Open(before.CurrentPrimary)
	must(t, err)
	defer direct.Close()
	kept, err := direct.Conn(t.Context())
	must(t, err)
	defer kept.Close()
	session := func() (id int64) {
		must(t, kept.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&id))
		return id
	}
	mine := session()
	g := NewWithT(t)
	gap := whileWriting(t, e, key, func() {
		replaceCA(t, e, key)
		// A replica that reconnects logs in with its new certificate, and the operator and the plugin still get
		// responses.
		must(t, e.SQL(t.Context(), named(key, name), key.Name, "STOP REPLICA IO_THREAD; START REPLICA IO_THREAD"))
		g.Eventually(func() ([]string, error) {
			return asRoot(t, e, key, name, tested.ReceiverState)
		}, "60s", "500ms").Should(Equal([]string{"ON"}))
		out, err := e.Plugin(t.Context(), key.Namespace, "explain", key.Name)
		must(t, err)
		g.Expect(out).NotTo(ContainSubstring("could not be queried"))
		ready(t, e, key)
	})
	if got := session(); got != mine {
		t.Errorf("the connection %d became %d", mine, got)
	}
	after := status(t, e, key).Status
	if after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration {
		t.Errorf("an instance was promoted: generation %d, before %d", after.CurrentPrimaryGeneration, before.CurrentPrimaryGeneration)
	}
	if len(after.Certificates.Expirations) != 5 {
		t.Errorf("expirations: %s", fmt.Sprint(after.Certificates.Expirations))
	}
	if reason, message := certificatesReady(t, e, key); reason != api.ReasonReconciled {
		t.Errorf("at the end: %s: %s", reason, message)
	}
	if gap.Seconds() > 10 {
		t.Errorf("writes stalled for %s", gap)
	}
}

// Under writes, a Cluster switches to four Secrets of the user, one of which is wrong at first, and then to a
// ClusterIssuer. At every moment each side trusts the certificates of all others.
func userProvidedCertificates(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	servers, clients, company := pkitest.New(t, "the users servers"), pkitest.New(t, "the users clients"), pkitest.New(t, "company")
	year := time.Now().AddDate(1, 0, 0)
	pair := func(id pki.Identity) map[string][]byte {
		return map[string][]byte{corev1.TLSCertKey: id.Certificate, corev1.TLSPrivateKeyKey: id.Key}
	}
	own := func(name string) client.ObjectKey { return named(key, "own-"+name) }
	secretOf(t, e, own("server-ca"), map[string][]byte{api.SecretKeyCA: servers.Certificate})
	secretOf(t, e, own("client-ca"), map[string][]byte{api.SecretKeyCA: clients.Certificate})
	secretOf(t, e, own("replica"), pair(clients.Issue(t, pkitest.Leaf{CommonName: api.SubjectReplication, NotAfter: year})))
	secretOf(t, e, own("server"), pair(servers.Issue(t, pkitest.Leaf{CommonName: "db", Hosts: []string{"db.example.com"}, NotAfter: year})))
	// Where cert-manager looks for the Secrets of ClusterIssuers.
	secretOf(t, e, client.ObjectKey{Namespace: "cert-manager", Name: "company"}, pair(pki.Identity{Certificate: company.Certificate, Key: company.Key}))
	issuer := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "cert-manager.io/v1", "kind": "ClusterIssuer", "metadata": map[string]any{"name": "company"},
		"spec": map[string]any{"ca": map[string]any{"secretName": "company"}},
	}}
	must(t, e.Client.Create(t.Context(), issuer))
	t.Cleanup(func() {
		if err := e.Client.Delete(context.Background(), issuer); err != nil {
			t.Error(err)
		}
	})
	g := NewWithT(t)
	rolloutIsManual(t, e, key)
	change := func(certificates string) { patch(`{"spec":{"certificates":`+certificates+`}}`)(t, e, key) }
	ok := func() string { reason, _ := certificatesReady(t, e, key); return reason }
	applied := func(signer string) {
		plugin(t, e, key, "restart", key.Name, "--yes", "--wait")
		for _, instance := range status(t, e, key).Status.InstanceNames {
			if got, _ := shown(t, e, key, instance); got != signer {
				t.Errorf("the certificate of %s is signed by %q, want %q", instance, got, signer)
			}
		}
		g.Eventually(func() ([]string, error) {
			return asRoot(t, e, key, replica(t, e, key), tested.ReceiverState)
		}, readyWithin, "500ms").Should(Equal([]string{"ON"}))
		ready(t, e, key)
	}
	whileWriting(t, e, key, func() {
		change(`{"serverCASecret":{"name":"own-server-ca"},"serverTLSSecret":{"name":"own-server"},"clientCASecret":{"name":"own-client-ca"},"replicationTLSSecret":{"name":"own-replica"}}`)
		g.Eventually(func() string { _, message := certificatesReady(t, e, key); return message }, "60s", "200ms").
			Should(ContainSubstring("the certificate is not valid for certified-1." + key.Namespace + ".svc"))
		right := servers.Issue(t, pkitest.Leaf{CommonName: "db", Hosts: []string{"*." + key.Namespace + ".svc"}, NotAfter: year})
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "own-server"}, Data: pair(right)}
		must(t, e.Client.Update(t.Context(), s))
		g.Eventually(ok, "60s", "200ms").Should(Equal(api.ReasonReconciled))
		applied("the users servers")
		change(`{"serverCASecret":null,"serverTLSSecret":null,"clientCASecret":null,"replicationTLSSecret":null,"issuerRef":{"name":"company","kind":"ClusterIssuer"}}`)
		g.Eventually(ok, readyWithin, "200ms").Should(Equal(api.ReasonReconciled))
		applied("company")
	})
}

// The operator serves its webhooks with a renewed certificate without a restart. The API server trusts it, and refuses
// no Cluster meanwhile.
func theWebhooksCertificateIsRenewedUnnoticed(t *testing.T) {
	e := environment(t)
	hooks := &admissionv1.ValidatingWebhookConfiguration{}
	must(t, e.Client.Get(t.Context(), client.ObjectKey{Name: "cnmsql-validation"}, hooks))
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(hooks.Webhooks[0].ClientConfig.CABundle)
	host := framework.OperatorName + "-webhook." + framework.OperatorNamespace + ".svc"
	served := func() (string, error) {
		c, err := dial.Default().Dial(t.Context(), host+":443")
		if err != nil {
			return "", err
		}
		defer c.Close()
		in := tls.Client(c, &tls.Config{ServerName: host, RootCAs: trusted, MinVersion: tls.VersionTLS12})
		if err := in.HandshakeContext(t.Context()); err != nil {
			return "", err
		}
		return in.ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
	}
	before, err := served()
	must(t, err)
	var refused error
	triggerRenewal(t, e, client.ObjectKey{Namespace: framework.OperatorNamespace, Name: framework.OperatorName + "-webhook"})
	NewWithT(t).Eventually(func() (string, error) {
		if err := e.Client.Create(t.Context(), newCluster("asked-for", 1), client.DryRunAll); err != nil {
			refused = err
		}
		return served()
	}, "3m", "2s").ShouldNot(Equal(before), "the kubelet brings the new files within two minutes")
	if refused != nil {
		t.Errorf("a Cluster was refused: %v", refused)
	}
}
