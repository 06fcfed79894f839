package certificates

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/text/savedtext"
)

// longestWarning is the earliest warning before the expiry of a certificate that the operator does not renew. For one
// that is valid for three months or less, the warning comes when a sixth of its lifetime is left: it is normally
// renewed before that.
const longestWarning = 15 * 24 * time.Hour

func warning(c *x509.Certificate) time.Duration {
	return min(c.NotAfter.Sub(c.NotBefore)/6, longestWarning)
}

// provided is a user-provided Secret and its purpose.
type provided struct {
	field, secret string
	// key and private are the Secret keys to use: those of a certificate and its private key, or that of CA
	// certificates.
	key, private string
	// ca is the Secret with a certificate's CAs; empty if this is a CA.
	ca    string
	usage x509.ExtKeyUsage
	// hosts are the names that a server certificate must cover. subject is the exact subject of a client certificate.
	hosts   []string
	subject string
}

// providedSecrets returns the user-provided Secrets that a Cluster references, in field order.
func providedSecrets(c *api.Cluster, instances []string) []provided {
	s := c.Spec.Certificates
	if s == nil {
		return nil
	}
	// A CA that issues certificates needs its private key. One that is only trusted does not.
	ca := func(field string, ref *corev1.LocalObjectReference, signs bool) provided {
		if signs {
			return provided{field: field, secret: ref.Name, key: corev1.TLSCertKey, private: corev1.TLSPrivateKeyKey}
		}
		return provided{field: field, secret: ref.Name, key: api.SecretKeyCA}
	}
	certificate := func(field string, ref, signer *corev1.LocalObjectReference, usage x509.ExtKeyUsage) provided {
		g := provided{field: field, secret: ref.Name, key: corev1.TLSCertKey, private: corev1.TLSPrivateKeyKey, usage: usage}
		if signer != nil {
			g.ca = signer.Name
		}
		return g
	}
	var list []provided
	if s.ServerCASecret != nil {
		list = append(list, ca("serverCASecret", s.ServerCASecret, s.ServerTLSSecret == nil && s.IssuerRef == nil))
	}
	if s.ServerTLSSecret != nil {
		g := certificate("serverTLSSecret", s.ServerTLSSecret, s.ServerCASecret, x509.ExtKeyUsageServerAuth)
		for _, instance := range instances {
			g.hosts = append(g.hosts, c.InstanceHost(instance))
		}
		g.hosts = append(g.hosts, s.ServerAltDNSNames...)
		list = append(list, g)
	}
	if s.ClientCASecret != nil {
		list = append(list, ca("clientCASecret", s.ClientCASecret, s.ReplicationTLSSecret == nil))
	}
	if s.ReplicationTLSSecret != nil {
		g := certificate("replicationTLSSecret", s.ReplicationTLSSecret, s.ClientCASecret, x509.ExtKeyUsageClientAuth)
		g.subject = api.SubjectReplication
		list = append(list, g)
	}
	return list
}

// problems lists what is wrong with the user's Secrets and issuer, each with its remedy. The flags record whether a
// Secret is missing, and whether server or client certificates are affected.
type problems struct {
	list                      []string
	missing, servers, clients bool
}

// problems validates the user's Secrets and issuer, and caches the result.
func (f *facts) problems() *problems {
	if f.wrong != nil {
		return f.wrong
	}
	p := &problems{}
	f.wrong = p
	add := func(field, text string) {
		p.list = append(p.list, text)
		p.servers = p.servers || field == fieldIssuer || strings.HasPrefix(field, "server")
		p.clients = p.clients || field != fieldIssuer && !strings.HasPrefix(field, "server")
	}
	for _, g := range providedSecrets(f.cluster, objects.Instances(f.cluster)) {
		where := fmt.Sprintf("Secret %s, named in spec.certificates.%s", g.secret, g.field)
		s := f.secrets[g.secret]
		if s == nil {
			p.missing = true
			add(g.field, where+", does not exist: create it with "+strings.Join(g.keys(), " and "))
			continue
		}
		if text := g.problem(s, f.caCertificates, f.now); text != "" {
			add(g.field, where+": "+text)
		}
	}
	if text := f.issuerProblem(); text != "" {
		add(fieldIssuer, text)
	}
	return p
}

const fieldIssuer = "issuerRef"

// issuerProblem returns why peers would reject certificates from the user's issuer; empty if they would accept them, or
// none is issued.
func (f *facts) issuerProblem() string {
	s := f.cluster.Spec.Certificates
	if s == nil || s.IssuerRef == nil {
		return ""
	}
	for _, cert := range f.wanted {
		secret := f.secrets[cert.Spec.SecretName]
		if cert.Spec.IsCA || cert.Spec.IssuerRef.Name != s.IssuerRef.Name || objects.Authority(f.cluster, cert) != "" || secret == nil {
			continue
		}
		chain, err := pki.Parse(secret.Data[corev1.TLSCertKey])
		if err != nil {
			continue // not issued yet
		}
		known := f.caCertificates(cert.Spec.SecretName, api.SecretKeyCA)
		if s.ServerCASecret != nil {
			known = append(known, f.caCertificates(s.ServerCASecret.Name, api.SecretKeyCA)...)
		}
		if why := verifyChain(chain, known, x509.ExtKeyUsageServerAuth, f.now); why != nil {
			return fmt.Sprintf("the issuer %s, named in spec.certificates.issuerRef: replicas cannot verify its certificates "+
				"with their ca.crt or with spec.certificates.serverCASecret (%s): set serverCASecret to a Secret with its "+
				"root CA as ca.crt", s.IssuerRef.Name, why)
		}
	}
	return ""
}

// verifyChain returns why a peer that trusts these CAs rejects a certificate, or nil. Like the servers, it requires the
// whole chain up to a self-signed root.
func verifyChain(chain, caCertificates []*x509.Certificate, usage x509.ExtKeyUsage, now time.Time) error {
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, a := range caCertificates {
		if a.CheckSignatureFrom(a) == nil {
			options.Roots.AddCert(a)
		} else {
			options.Intermediates.AddCert(a)
		}
	}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err
}

func (g provided) keys() []string {
	if g.private == "" {
		return []string{g.key}
	}
	return []string{g.key, g.private}
}

// problem returns what is wrong with the Secret's content; empty if nothing is.
func (g provided) problem(s *corev1.Secret, caCertificates func(secret, key string) []*x509.Certificate, now time.Time) string {
	if lacking := slices.DeleteFunc(g.keys(), func(key string) bool { return len(s.Data[key]) > 0 }); len(lacking) > 0 {
		return strings.Join(lacking, " and ") + " missing or empty: set it"
	}
	list, err := pki.Parse(s.Data[g.key])
	if err != nil {
		return fmt.Sprintf("%s: %s: replace it", g.key, err)
	}
	if g.private != "" {
		if _, err := tls.X509KeyPair(s.Data[g.key], s.Data[g.private]); err != nil {
			// mysqld and cert-manager read a key pair from the Secret itself, so it cannot be converted.
			if n := slices.IndexFunc(g.keys(), func(key string) bool { return savedtext.Marked(string(s.Data[key])) }); n >= 0 {
				return g.keys()[n] + " " + savedtext.MarkedFault
			}
			return fmt.Sprintf("%s and %s do not match (%s): replace them", g.key, g.private, err)
		}
	}
	if end := g.last(list).NotAfter; !now.Before(end) {
		return fmt.Sprintf("%s expired at %s: replace it", g.key, end.UTC().Format(time.RFC3339))
	}
	if g.ca == "" {
		if len(caCertificates(g.secret, g.key)) == 0 || g.private != "" && !list[0].IsCA {
			return g.key + " is not a CA certificate (CA:TRUE): name the Secret with the CA"
		}
		return ""
	}
	return g.rejection(list, caCertificates(g.ca, api.SecretKeyCA), now)
}

// last returns the certificate that determines the Secret's expiry. In a chain, that is the leaf. Among several CAs it
// is the one that expires last, since the others may have been replaced.
func (g provided) last(list []*x509.Certificate) *x509.Certificate {
	last := list[0]
	for _, c := range list[1:] {
		if g.private == "" && c.NotAfter.After(last.NotAfter) {
			last = c
		}
	}
	return last
}

// rejection returns why peers would reject a certificate; empty if they would not.
func (g provided) rejection(chain, caCertificates []*x509.Certificate, now time.Time) string {
	if g.subject != "" && chain[0].Subject.String() != "CN="+g.subject {
		return fmt.Sprintf("the subject is %q, but the replication account requires exactly CN=%s: replace it", chain[0].Subject, g.subject)
	}
	var lacking []string
	for _, host := range g.hosts {
		if !covers(chain[0], host) {
			lacking = append(lacking, host)
		}
	}
	if len(lacking) > 0 {
		return fmt.Sprintf("the certificate is not valid for %s: replace it with one that has these subject alternative "+
			"names; a wildcard such as *.NAMESPACE.svc covers the instances", strings.Join(lacking, ", "))
	}
	if len(caCertificates) == 0 {
		return "" // the CA's own problem is reported separately
	}
	if err := verifyChain(chain, caCertificates, g.usage, now); err != nil {
		return fmt.Sprintf("it cannot be verified with the CA in Secret %s (%s): replace the certificate or the CA; ca.crt "+
			"must contain the chain up to a self-signed root", g.ca, err)
	}
	return ""
}

// covers reports whether a certificate is valid for a host. A wildcard host must be one of its names literally.
func covers(c *x509.Certificate, host string) bool {
	if strings.HasPrefix(host, "*.") {
		return slices.Contains(c.DNSNames, host)
	}
	return c.VerifyHostname(host) == nil
}

// providedExpiries returns the user's certificates by Secret. For a Secret with several uses, it returns the one that expires
// first.
func (f *facts) providedExpiries() map[string]*x509.Certificate {
	ends := map[string]*x509.Certificate{}
	for _, g := range providedSecrets(f.cluster, nil) {
		s := f.secrets[g.secret]
		if s == nil {
			continue
		}
		list, err := pki.Parse(s.Data[g.key])
		if err != nil {
			continue
		}
		last := g.last(list)
		if known, is := ends[g.secret]; !is || last.NotAfter.Before(known.NotAfter) {
			ends[g.secret] = last
		}
	}
	return ends
}
