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
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// facts are all inputs of a decision.
type facts struct {
	cluster *api.Cluster
	now     time.Time
	// wanted are the requested Certificates. seen holds the current state of each; nil if it does not exist.
	wanted, seen []*cmv1.Certificate
	// secrets are the existing certificate and CA Secrets by name, including the user's.
	secrets map[string]*corev1.Secret
	// used holds the certificates that each reachable instance uses; nil if its manager does not report them.
	used map[string]*protocol.Certificates
	// wrong caches the result of problems.
	wrong *problems
}

// trusted holds the three CA bundles.
type trusted struct {
	control, servers, clients []byte
	// former lists the instances whose old certificates keep a replaced CA trusted; empty for none.
	former string
}

func (t trusted) fingerprints() protocol.TrustedCertificates {
	return protocol.TrustedCertificates{Control: pki.Fingerprint(t.control), Servers: pki.Fingerprint(t.servers), Clients: pki.Fingerprint(t.clients)}
}

// trust returns the CAs to trust: the current ones, and those that signed a certificate that is still in use. A
// replaced CA is dropped only when no instance presents one of its certificates. So components always trust each other,
// however long a Secret takes to reach a Pod. The bundles are independent: an old certificate that an instance presents
// to clients does not give its CA access to the control API.
func (f *facts) trust() trusted {
	control := f.caCertificates(f.cluster.CASecretName(), corev1.TLSCertKey)
	servers, clients := []*x509.Certificate(nil), []*x509.Certificate(nil)
	for _, cert := range f.wanted {
		signedBy := f.caCertificates(cert.Spec.SecretName, api.SecretKeyCA)
		switch {
		case objects.Authority(f.cluster, cert) == f.cluster.CASecretName():
			control = append(control, signedBy...)
		case cert.Name == f.cluster.ReplicaTLSSecretName():
			clients = append(clients, signedBy...)
		case !cert.Spec.IsCA:
			servers = append(servers, signedBy...)
		}
	}
	for _, g := range providedSecrets(f.cluster, nil) {
		switch {
		case g.ca != "":
		case strings.HasPrefix(g.field, "server"):
			servers = append(servers, f.provided(g)...)
		default:
			clients = append(clients, f.provided(g)...)
		}
	}
	t := trusted{}
	var kept [3]bool
	t.control, kept[0] = f.bundle(api.TrustControl, f.lagging((*facts).usesManager), control)
	t.servers, kept[1] = f.bundle(api.TrustServers, f.lagging((*facts).usesServer) || f.problems().servers, control, servers)
	t.clients, kept[2] = f.bundle(api.TrustClients, f.lagging((*facts).usesReplication) || f.problems().clients, control, clients)
	if slices.Contains(kept[:], true) {
		t.former = f.presentingOld(kept)
	}
	return t
}

// provided returns the CAs in a user-provided Secret. For a CA that issues certificates, that includes its parent CAs.
func (f *facts) provided(g provided) []*x509.Certificate {
	list := f.caCertificates(g.secret, g.key)
	if g.private != "" {
		list = append(list, f.caCertificates(g.secret, api.SecretKeyCA)...)
	}
	return list
}

// caCertificates returns the valid CA certificates under a key of a Secret. Unparsable content is skipped; problems
// reports it for the user's Secrets.
func (f *facts) caCertificates(secret, key string) []*x509.Certificate {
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

// bundle encodes CAs as PEM. It keeps the previously trusted ones while they may be needed: an instance still presents
// an old certificate, or the user replaced a CA before its certificate. kept reports whether any was kept.
func (f *facts) bundle(key string, needed bool, lists ...[]*x509.Certificate) (text []byte, kept bool) {
	all := slices.Concat(lists...)
	if !needed {
		return pki.Encode(all), false
	}
	former := f.caCertificates(f.cluster.TrustSecretName(), key)
	for _, c := range former {
		kept = kept || !slices.ContainsFunc(all, c.Equal)
	}
	return pki.Encode(append(all, former...)), kept
}

// lagging reports whether some instance is not known to use the current certificate in its Secret. A Cluster without
// known instances counts too, because its status may have been lost.
func (f *facts) lagging(uses func(*facts, string) bool) bool {
	instances := f.cluster.Status.InstanceNames
	return len(instances) == 0 || slices.ContainsFunc(instances, func(instance string) bool { return f.used[instance] == nil || !uses(f, instance) })
}

// The uses methods require a reachable instance.

func (f *facts) usesManager(instance string) bool {
	return f.used[instance].Manager == f.fingerprint(api.ServerTLSSecretName(instance))
}

func (f *facts) usesServer(instance string) bool {
	return f.used[instance].Server == f.fingerprint(f.cluster.MySQLTLSSecretName(instance))
}

func (f *facts) usesReplication(instance string) bool {
	return f.used[instance].Replication == f.fingerprint(f.cluster.ReplicaTLSSecretName())
}

// awaited returns the instances that must trust a new CA before it is used. A replica that is down reads the Secrets when
// it returns.
func (f *facts) awaited() []string {
	s := &f.cluster.Status
	return slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool { return s.Down(name) && f.used[name] == nil })
}

// presentingOld lists the instances that keep a replaced CA trusted.
func (f *facts) presentingOld(kept [3]bool) string {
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

// unaware returns the instances that are not known to trust the bundle that verifies this certificate. If the
// certificate serves both the control API and MySQL, they need both bundles.
func (f *facts) unaware(t trusted, cert *cmv1.Certificate) []string {
	var names []string
	want := t.fingerprints()
	for _, instance := range f.awaited() {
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

// reissue is a certificate that was signed by a CA which has since been replaced. cert-manager leaves it unchanged
// until its renewal.
type reissue struct {
	cert *cmv1.Certificate
	// unaware are the instances that it waits for. at is the earliest time for the request.
	unaware []string
	at      time.Time
}

// settleFor is how long a newly issued certificate is left alone, because the caches may still show the previous state.
const settleFor = 30 * time.Second

// deliveryTime is how long a new CA signs no replacement. The kubelet takes up to 90 s to update the bundle in the Pods of
// applications and proxy sidecars, which the operator cannot see.
const deliveryTime = 2 * time.Minute

// outdated returns the certificates that must be reissued.
func (f *facts) outdated(t trusted) []reissue {
	var list []reissue
	for i, cert := range f.wanted {
		if leaf, ca := f.superseded(i); leaf != nil {
			at := slices.MaxFunc([]time.Time{mayIssue(f.seen[i]), leaf.NotBefore.Add(settleFor), ca.NotBefore.Add(deliveryTime)}, time.Time.Compare)
			list = append(list, reissue{f.seen[i], f.unaware(t, cert), at})
		}
	}
	return list
}

// superseded returns the issued certificate and its current CA if that did not sign it; nil if it did, or if that is unknown.
func (f *facts) superseded(i int) (old, signer *x509.Certificate) {
	ca, cert := f.secrets[objects.Authority(f.cluster, f.wanted[i])], f.secrets[f.wanted[i].Spec.SecretName]
	if ca == nil || cert == nil || f.seen[i] == nil {
		return nil, nil
	}
	signers, err := pki.Parse(ca.Data[corev1.TLSCertKey])
	if err != nil || !signers[0].IsCA || !f.now.Before(signers[0].NotAfter) {
		return nil, nil // problems reports an unusable CA of the user; nothing is requested from it
	}
	leaf, err := pki.Parse(cert.Data[corev1.TLSCertKey])
	if err != nil || leaf[0].CheckSignatureFrom(signers[0]) == nil {
		return nil, nil
	}
	return leaf[0], signers[0]
}

// waiting describes what the reissues wait for.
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
