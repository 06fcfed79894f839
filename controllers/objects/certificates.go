package objects

import (
	"cmp"
	"slices"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki"
)

// How long certificates are valid, and how long before expiry they are renewed.
const (
	caDuration   = 10 * 365 * 24 * time.Hour
	caRenewal    = 365 * 24 * time.Hour
	leafDuration = 90 * 24 * time.Hour
	leafRenewal  = 30 * 24 * time.Hour
)

// Issuers returns the self-signed issuer of the Cluster's CA, the issuer for that CA, and one for each user-provided CA
// that must issue certificates.
func Issuers(c *api.Cluster) []*cmv1.Issuer {
	selfSigned := &cmv1.Issuer{ObjectMeta: meta(c, selfSignedIssuer(c))}
	selfSigned.Spec.SelfSigned = &cmv1.SelfSignedIssuer{}
	list := []*cmv1.Issuer{selfSigned, caIssuer(c, c.CASecretName(), c.CASecretName())}
	s := certificatesOf(c)
	if s.ServerCASecret != nil && s.ServerTLSSecret == nil && s.IssuerRef == nil {
		list = append(list, caIssuer(c, serverIssuer(c), s.ServerCASecret.Name))
	}
	if s.ClientCASecret != nil && s.ReplicationTLSSecret == nil {
		list = append(list, caIssuer(c, clientIssuer(c), s.ClientCASecret.Name))
	}
	return list
}

func caIssuer(c *api.Cluster, name, secret string) *cmv1.Issuer {
	issuer := &cmv1.Issuer{ObjectMeta: meta(c, name)}
	issuer.Spec.CA = &cmv1.CAIssuer{SecretName: secret}
	return issuer
}

func selfSignedIssuer(c *api.Cluster) string { return c.Name + "-selfsigned" }

// serverIssuer and clientIssuer cannot collide with an issuer of another Cluster. Above all they cannot be that
// Cluster's <name>-ca, which must sign only with its own CA.
func serverIssuer(c *api.Cluster) string { return c.Name + "-ca-servers" }
func clientIssuer(c *api.Cluster) string { return c.Name + "-ca-clients" }

func certificatesOf(c *api.Cluster) api.CertificatesConfiguration {
	if c.Spec.Certificates == nil {
		return api.CertificatesConfiguration{}
	}
	return *c.Spec.Certificates
}

// Certificates returns all Certificates of the Cluster, each named after its Secret: the CA, the operator's, the
// replicas', and one for each instance. An instance gets a second one for mysqld if that comes from another issuer. The
// control API trusts whatever the Cluster's CA has signed, so no other issuer may sign its certificates.
func Certificates(c *api.Cluster, instances []string) []*cmv1.Certificate {
	list := []*cmv1.Certificate{caCertificate(c), clientCertificate(c), replicationCertificate(c)}
	if s := certificatesOf(c); s.ReplicationTLSSecret == nil && s.ClientCASecret != nil {
		list = append(list, replicaCertificate(c))
	}
	if c.MetricsTLSEnabled() {
		list = append(list, metricsCertificate(c))
	}
	for _, instance := range instances {
		list = append(list, serverCertificate(c, instance))
		if s := certificatesOf(c); s.ServerTLSSecret == nil && c.MySQLTLSSecretName(instance) != api.ServerTLSSecretName(instance) {
			list = append(list, mysqlCertificate(c, instance))
		}
	}
	return list
}

// Authority names the Secret whose tls.crt is the CA that signs cert. It is empty unless that is the Cluster's CA or a
// user-provided one.
func Authority(c *api.Cluster, cert *cmv1.Certificate) string {
	for _, issuer := range Issuers(c) {
		if issuer.Spec.CA != nil && cert.Spec.IssuerRef.Name == issuer.Name && cert.Spec.IssuerRef.Kind == cmv1.IssuerKind {
			return issuer.Spec.CA.SecretName
		}
	}
	return ""
}

// Trust is the Secret with the trusted CAs, in PEM.
func Trust(c *api.Cluster, control, servers, clients []byte) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: meta(c, c.TrustSecretName()), Data: map[string][]byte{
		api.TrustControl: control, api.TrustServers: servers, api.TrustClients: clients,
	}}
}

// ControlIdentity returns the TLS identity for calls to the instances' control API. It is built from the Secrets with
// the client certificate and with the trusted CAs. trust may be nil.
func ControlIdentity(certificate, trust *corev1.Secret) pki.Identity {
	i := pki.Identity{
		CA:          certificate.Data[api.SecretKeyCA],
		Certificate: certificate.Data[corev1.TLSCertKey], Key: certificate.Data[corev1.TLSPrivateKeyKey],
	}
	if trust != nil {
		i.CA = slices.Concat(i.CA, []byte("\n"), trust.Data[api.TrustControl])
	}
	return i
}

// caCertificate keeps its key when it is renewed, so that the certificates it has issued stay valid.
func caCertificate(c *api.Cluster) *cmv1.Certificate {
	cert := certificateOf(c, meta(c, c.CASecretName()), c.Name+" certificate authority")
	cert.Spec.IsCA = true
	cert.Spec.IssuerRef.Name = selfSignedIssuer(c)
	cert.Spec.Duration = &metav1.Duration{Duration: caDuration}
	cert.Spec.RenewBefore = &metav1.Duration{Duration: caRenewal}
	cert.Spec.PrivateKey.RotationPolicy = cmv1.RotationPolicyNever
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageCertSign, cmv1.UsageCRLSign}
	return cert
}

func clientCertificate(c *api.Cluster) *cmv1.Certificate {
	cert := certificateOf(c, meta(c, c.ClientTLSSecretName()), api.SubjectControl)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageClientAuth}
	return cert
}

func replicationCertificate(c *api.Cluster) *cmv1.Certificate {
	cert := certificateOf(c, meta(c, c.ReplicationTLSSecretName()), api.SubjectReplication)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageClientAuth}
	return cert
}

// replicaCertificate is the replicas' client certificate when a user-provided CA signs it. It is separate from
// replicationCertificate, so that running Pods keep that one until they are recreated and the new CA is trusted.
func replicaCertificate(c *api.Cluster) *cmv1.Certificate {
	cert := certificateOf(c, meta(c, c.SignedReplicaTLSSecretName()), api.SubjectReplication)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageClientAuth}
	cert.Spec.IssuerRef.Name = clientIssuer(c)
	return cert
}

// serverCertificate also authenticates an instance to its peers, so it has both usages.
func serverCertificate(c *api.Cluster, instance string) *cmv1.Certificate {
	cert := certificateOf(c, instanceMeta(c, instance, api.ServerTLSSecretName(instance)), instance)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageServerAuth, cmv1.UsageClientAuth}
	cert.Spec.DNSNames = serverNames(c, instance)
	cert.Spec.IPAddresses = []string{"127.0.0.1"}
	return cert
}

// mysqlCertificate is what mysqld presents if its certificate does not come from the Cluster's CA. It has no localhost
// name and no IP address, because a shared issuer may refuse to sign those.
func mysqlCertificate(c *api.Cluster, instance string) *cmv1.Certificate {
	cert := certificateOf(c, instanceMeta(c, instance, c.MySQLTLSSecretName(instance)), instance)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageServerAuth}
	cert.Spec.DNSNames = slices.DeleteFunc(serverNames(c, instance), func(name string) bool { return name == localhost })
	cert.Spec.IssuerRef.Name = serverIssuer(c)
	if ref := certificatesOf(c).IssuerRef; ref != nil {
		cert.Spec.IssuerRef = cmmeta.IssuerReference{
			Name: ref.Name, Kind: cmp.Or(ref.Kind, cmv1.IssuerKind), Group: cmp.Or(ref.Group, cmv1.SchemeGroupVersion.Group),
		}
	}
	return cert
}

const localhost = "localhost"

// serverNames are the names under which clients may reach an instance: its own, those of the role Services,
// and the user's.
func serverNames(c *api.Cluster, instance string) []string {
	var names []string
	hosts := []string{instance, c.ServiceName("rw"), c.ServiceName("ro"), c.ServiceName("r")}
	for _, more := range c.AdditionalServices() {
		hosts = append(hosts, c.ServiceName(more.Name))
	}
	for _, host := range hosts {
		names = append(names, host, host+"."+c.Namespace, host+"."+c.Namespace+".svc", host+"."+c.Namespace+".svc.cluster.local")
	}
	names = append(names, localhost)
	for _, name := range certificatesOf(c).ServerAltDNSNames {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func certificateOf(c *api.Cluster, m metav1.ObjectMeta, commonName string) *cmv1.Certificate {
	cert := &cmv1.Certificate{ObjectMeta: m}
	cert.Spec = cmv1.CertificateSpec{
		CommonName:  truncate(commonName, 64),
		SecretName:  m.Name,
		Duration:    &metav1.Duration{Duration: leafDuration},
		RenewBefore: &metav1.Duration{Duration: leafRenewal},
		IssuerRef:   cmmeta.IssuerReference{Name: c.CASecretName(), Kind: cmv1.IssuerKind, Group: "cert-manager.io"},
		PrivateKey: &cmv1.CertificatePrivateKey{
			Algorithm: cmv1.ECDSAKeyAlgorithm, Size: 256, Encoding: cmv1.PKCS8, RotationPolicy: cmv1.RotationPolicyAlways,
		},
		SecretTemplate: &cmv1.CertificateSecretTemplate{Labels: secretLabels(m.Labels)},
	}
	return cert
}

// secretLabels returns only the operator's labels. Inherited metadata goes on the Certificate.
func secretLabels(labels map[string]string) map[string]string {
	out := map[string]string{}
	for _, key := range []string{LabelManagedBy, api.LabelCluster, api.LabelInstance} {
		if value, ok := labels[key]; ok {
			out[key] = value
		}
	}
	return out
}

// truncate keeps a common name within what X.509 allows.
func truncate(s string, n int) string { return s[:min(len(s), n)] }
