package certificates

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/instance/pki"
	"cnmsql.co/operator/instance/protocol"
)

// facts are all that is decided by.
type facts struct {
	cluster *api.Cluster
	now     time.Time
	// wanted are the Certificates that are asked for, seen each as it is now; nil for none.
	wanted, seen []*cmv1.Certificate
	// secrets are those with certificates and authorities that there are, the user's included, by name.
	secrets map[string]*corev1.Secret
	// used is what the instances that are heard use. Of a manager that does not tell it is nil.
	used map[string]*protocol.Certificates
	// wrong is what problems found; it is looked for once.
	wrong *problems
}

// trusted are the three kinds of authorities.
type trusted struct {
	control, servers, clients []byte
	// former says whose former certificates keep an authority trusted that signs no more; empty when none is.
	former string
}

func (t trusted) fingerprints() protocol.TrustedCertificates {
	return protocol.TrustedCertificates{Control: pki.Fingerprint(t.control), Servers: pki.Fingerprint(t.servers), Clients: pki.Fingerprint(t.clients)}
}

// trust is what is to be trusted: the authorities that sign from now on, and those that signed what is still in use. One
// that has been replaced goes only when nobody shows a certificate of it any more, so that no two parts of the Cluster ever
// distrust each other, however long a Secret takes to reach a Pod. Each kind is on its own: an instance that shows a former
// certificate to clients is no reason to let whoever signed it speak to managers.
func (f *facts) trust() trusted {
	control := f.authorities(f.cluster.CASecretName(), corev1.TLSCertKey)
	servers, clients := []*x509.Certificate(nil), []*x509.Certificate(nil)
	for _, cert := range f.wanted {
		signedBy := f.authorities(cert.Spec.SecretName, api.SecretKeyCA)
		switch {
		case objects.Authority(f.cluster, cert) == f.cluster.CASecretName():
			control = append(control, signedBy...)
		case cert.Name == f.cluster.ReplicaTLSSecretName():
			clients = append(clients, signedBy...)
		case !cert.Spec.IsCA:
			servers = append(servers, signedBy...)
		}
	}
	for _, g := range givens(f.cluster, nil) {
		switch {
		case g.authority != "":
		case strings.HasPrefix(g.field, "server"):
			servers = append(servers, f.given(g)...)
		default:
			clients = append(clients, f.given(g)...)
		}
	}
	t := trusted{}
	var kept [3]bool
	t.control, kept[0] = f.bundle(api.TrustControl, f.lagging((*facts).usesManager), control)
	t.servers, kept[1] = f.bundle(api.TrustServers, f.lagging((*facts).usesServer) || f.problems().servers, control, servers)
	t.clients, kept[2] = f.bundle(api.TrustClients, f.lagging((*facts).usesReplication) || f.problems().clients, control, clients)
	if slices.Contains(kept[:], true) {
		t.former = f.shownStill(kept)
	}
	return t
}

// given are the authorities of a user's Secret: those that it is named for and, where certificates are issued from it, those
// that signed it in turn.
func (f *facts) given(g given) []*x509.Certificate {
	list := f.authorities(g.secret, g.key)
	if g.private != "" {
		list = append(list, f.authorities(g.secret, api.SecretKeyCA)...)
	}
	return list
}

// authorities are what a Secret holds under a key of certificates that sign others. What cannot be read is left out here:
// of the user's Secrets, problems tells.
func (f *facts) authorities(secret, key string) []*x509.Certificate {
	s := f.secrets[secret]
	if s == nil {
		return nil
	}
	list, err := pki.Parse(s.Data[key])
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(list, func(c *x509.Certificate) bool { return !c.IsCA || !f.now.Before(c.NotAfter) })
}

// bundle is the text of authorities, with those that were trusted before while somebody may still need them: an instance
// that shows another certificate than it has by now, or a user's whose authority has been replaced before it. kept tells
// that there are such.
func (f *facts) bundle(key string, needed bool, lists ...[]*x509.Certificate) (text []byte, kept bool) {
	all := slices.Concat(lists...)
	if !needed {
		return pki.Encode(all), false
	}
	former := f.authorities(f.cluster.TrustSecretName(), key)
	for _, c := range former {
		kept = kept || !slices.ContainsFunc(all, c.Equal)
	}
	return pki.Encode(append(all, former...)), kept
}

// lagging tells that some instance does not use, as far as is known, the certificate that is in its Secret now. A Cluster
// whose instances are not known is one whose status may have been lost.
func (f *facts) lagging(uses func(*facts, string) bool) bool {
	instances := f.cluster.Status.InstanceNames
	return len(instances) == 0 || slices.ContainsFunc(instances, func(instance string) bool { return f.used[instance] == nil || !uses(f, instance) })
}

// These are for instances that are heard.

func (f *facts) usesManager(instance string) bool {
	return f.used[instance].Manager == f.fingerprint(api.ServerTLSSecretName(instance))
}

func (f *facts) usesServer(instance string) bool {
	return f.used[instance].Server == f.fingerprint(f.cluster.MySQLTLSSecretName(instance))
}

func (f *facts) usesReplication(instance string) bool {
	return f.used[instance].Replication == f.fingerprint(f.cluster.ReplicaTLSSecretName())
}

// shownStill names those that keep a former authority trusted.
func (f *facts) shownStill(kept [3]bool) string {
	var names []string
	for _, instance := range f.cluster.Status.InstanceNames {
		used := f.used[instance]
		if used == nil || kept[0] && !f.usesManager(instance) || kept[1] && !f.usesServer(instance) || kept[2] && !f.usesReplication(instance) {
			names = append(names, instance)
		}
	}
	return strings.Join(names, ", ")
}

func (f *facts) fingerprint(secret string) string {
	if s := f.secrets[secret]; s != nil {
		return pki.Fingerprint(s.Data[corev1.TLSCertKey])
	}
	return ""
}

// unaware are the instances of which it is not known that they trust what those need who are shown this certificate. All of
// them trust the authorities of all kinds where the certificate serves for all.
func (f *facts) unaware(t trusted, cert *cmv1.Certificate) []string {
	var names []string
	want := t.fingerprints()
	for _, instance := range f.cluster.Status.InstanceNames {
		used := f.used[instance]
		known := used != nil
		switch name := cert.Name; {
		case !known:
		case name == f.cluster.ClientTLSSecretName():
			known = used.Trusted.Control == want.Control
		case name == f.cluster.ReplicationTLSSecretName() || name == f.cluster.ReplicaTLSSecretName():
			known = used.Trusted.Clients == want.Clients
		case objects.Authority(f.cluster, cert) != f.cluster.CASecretName():
			known = used.Trusted.Servers == want.Servers
		default:
			known = used.Trusted.Control == want.Control &&
				(used.Trusted.Servers == want.Servers || f.cluster.MySQLTLSSecretName(cert.Labels[api.LabelInstance]) != name)
		}
		if !known {
			names = append(names, instance)
		}
	}
	return names
}

// reissue is one certificate whose authority is another now than the one that signed it. cert-manager leaves those as they
// are until they are renewed.
type reissue struct {
	cert *cmv1.Certificate
	// unaware are the instances that are waited for, at is when it may be asked for.
	unaware []string
	at      time.Time
}

// settleFor is how long a certificate is left alone once it has been issued: what the caches show of it may be of before.
const settleFor = 30 * time.Second

// outdated are the certificates that are to be issued anew.
func (f *facts) outdated(t trusted) []reissue {
	var list []reissue
	for i, cert := range f.wanted {
		if leaf := f.superseded(i); leaf != nil {
			at := mayIssue(f.seen[i])
			if settled := leaf.NotBefore.Add(settleFor); settled.After(at) {
				at = settled
			}
			list = append(list, reissue{f.seen[i], f.unaware(t, cert), at})
		}
	}
	return list
}

// superseded is the certificate that was issued where its authority would not vouch for it now; nil when it would, and while
// that cannot be told.
func (f *facts) superseded(i int) *x509.Certificate {
	authority, cert := f.secrets[objects.Authority(f.cluster, f.wanted[i])], f.secrets[f.wanted[i].Spec.SecretName]
	if authority == nil || cert == nil || f.seen[i] == nil {
		return nil
	}
	signers, err := pki.Parse(authority.Data[corev1.TLSCertKey])
	if err != nil || !signers[0].IsCA || !f.now.Before(signers[0].NotAfter) {
		return nil // of a user's that is told; it is not asked to sign
	}
	leaf, err := pki.Parse(cert.Data[corev1.TLSCertKey])
	if err != nil || leaf[0].CheckSignatureFrom(signers[0]) == nil {
		return nil
	}
	return leaf[0]
}

// waiting says of re-issues what they wait for.
func waiting(list []reissue, now time.Time) string {
	var names, unaware []string
	later := time.Time{}
	for _, r := range list {
		names = append(names, r.cert.Name)
		unaware = append(unaware, r.unaware...)
		if r.at.After(now) && r.at.After(later) {
			later = r.at
		}
	}
	slices.Sort(unaware)
	wait := "reissue is requested"
	switch unaware = slices.Compact(unaware); {
	case len(unaware) > 0:
		wait = "waiting for these instances to confirm that they trust the new CA: " + strings.Join(unaware, ", ")
	case !later.IsZero():
		wait = "reissue will be requested at " + later.UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("a CA was replaced, so these certificates must be reissued: %s; %s", strings.Join(names, ", "), wait)
}
