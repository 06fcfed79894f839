package source

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/text/savedtext"
)

// Entry returns the external cluster that the instances connect to, or nil: the server of a pending import, or else the
// source of spec.replica.
func Entry(c *api.Cluster) *api.ExternalCluster {
	if c.AwaitsServerImport() {
		return c.Spec.ImportServer()
	}
	return c.Spec.ReplicaSource()
}

// SecretNames returns the Secrets of the connection to [Entry].
func SecretNames(c *api.Cluster) []string {
	e := Entry(c)
	if e == nil || e.ConnectionParameters == nil {
		return nil
	}
	var names []string
	for _, ref := range []*api.SecretKeySelector{e.Password, e.SSLRootCert, e.SSLCert, e.SSLKey} {
		if ref != nil && !slices.Contains(names, ref.Name) {
			names = append(names, ref.Name)
		}
	}
	return names
}

// ReadSecrets returns those of SecretNames that exist. It takes no controller-runtime client, because the instance
// manager imports this package, and each of its processes would then register every Kubernetes kind.
func ReadSecrets(c *api.Cluster, get func(types.NamespacedName, *corev1.Secret) error) (map[string]*corev1.Secret, error) {
	secrets := map[string]*corev1.Secret{}
	for _, name := range SecretNames(c) {
		secret := &corev1.Secret{}
		switch err := get(types.NamespacedName{Namespace: c.Namespace, Name: name}, secret); {
		case err == nil:
			secrets[name] = secret
		case !apierrors.IsNotFound(err):
			return nil, fmt.Errorf("reading the Secret %s: %w", name, err)
		}
	}
	return secrets, nil
}

// Access returns the access to [Entry], or every problem with its Secrets. secrets comes
// from ReadSecrets. Without a connection, the access is empty. No problem quotes a Secret's value.
func Access(c *api.Cluster, secrets map[string]*corev1.Secret) (protocol.SourceAccess, []protocol.SourceProblem) {
	e := Entry(c)
	if e == nil || e.ConnectionParameters == nil {
		return protocol.SourceAccess{}, nil
	}
	p, r := e.ConnectionParameters, &secretReader{secrets: secrets}
	a := protocol.SourceAccess{Name: e.Name, Host: p.Host, Port: p.PortNumber(), User: p.User, SSLMode: p.Mode()}
	// The version covers where the values come from. A hash of the values would let a reader of reports guess the password.
	r.origins = []string{fmt.Sprintf("%q %q %d %q %q", a.Name, a.Host, a.Port, a.User, a.SSLMode)}
	dialect, _ := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor))
	a.Password = r.value("password", e.Password, func(text string) string {
		// The source of an established Cluster may really have a password with that mark.
		if savedtext.Marked(text) && (!c.Established() || textFault(text) != "") {
			return savedtext.MarkedFault + "."
		}
		// An import has no replication channel, and so no limit on the length.
		if c.AwaitsServerImport() {
			return textFault(text)
		}
		return passwordFault(text, dialect.OrDefault())
	})
	a.CA = r.pem("sslRootCert", e.SSLRootCert, certificateFault)
	a.Cert = r.pem("sslCert", e.SSLCert, certificateFault)
	a.Key = r.pem("sslKey", e.SSLKey, func(key string) string { return keyFault(a.Cert, key) })
	if len(r.problems) > 0 {
		return protocol.SourceAccess{}, r.problems
	}
	sum := sha256.Sum256([]byte(strings.Join(r.origins, "\n")))
	a.Version = protocol.SourceAccessVersion(hex.EncodeToString(sum[:8]))
	return a, nil
}

// secretReader collects the problems and the origins of the values that it reads.
type secretReader struct {
	secrets  map[string]*corev1.Secret
	problems problems
	origins  []string
}

// value returns the value that ref selects, or "" if there is none or fault finds one. fault returns the end of a
// sentence about the value, with its remedy.
func (r *secretReader) value(field string, ref *api.SecretKeySelector, fault func(string) string) string {
	if ref == nil {
		return ""
	}
	secret := r.secrets[ref.Name]
	if secret == nil {
		r.problems = append(r.problems, problem(api.ReasonSourceSecretInvalid,
			"The Secret %s, which the source's %s names, does not exist. Create it in the Cluster's namespace, with the key %s.", ref.Name, field, ref.Key))
		return ""
	}
	text, wrong := string(secret.Data[ref.Key]), "is missing or empty. Set it, or name another key."
	if text != "" {
		wrong = fault(text)
	}
	if wrong != "" {
		r.problems = append(r.problems, problem(api.ReasonSourceSecretInvalid, "The source's %s (key %s of the Secret %s) %s", field, ref.Key, ref.Name, wrong))
		return ""
	}
	r.origins = append(r.origins, strings.Join([]string{field, ref.Name, ref.Key, string(secret.UID), secret.ResourceVersion}, " "))
	return text
}

// pem is value for a certificate or a key. It returns plain text, because mysqld reads the value from a file.
func (r *secretReader) pem(field string, ref *api.SecretKeySelector, fault func(string) string) string {
	plain := func(saved string) string { return string(pki.Text([]byte(saved))) }
	return plain(r.value(field, ref, func(saved string) string { return fault(plain(saved)) }))
}

// passwordFault finds what a client accepts, but a replication channel does not.
func passwordFault(password string, d *flavor.Dialect) string {
	limit := flavor.MaxReplicationPassword
	if d.IsMariaDB() {
		limit = maxMariaDBPassword
	}
	if fault := textFault(password); fault != "" || len(password) <= limit {
		return fault
	}
	return fmt.Sprintf("has more than the %d bytes that replication accepts. Set a shorter one with ALTER USER, and update the Secret.", limit)
}

// textFault finds a password that is not one line of UTF-8.
func textFault(password string) string {
	switch {
	case strings.ContainsAny(password, "\r\n\x00"):
		return "contains a line break or a NUL byte. Look for a newline at the end of the Secret's value, and remove it."
	case !utf8.ValidString(password):
		return "is not UTF-8. Set another one with ALTER USER, and update the Secret."
	}
	return ""
}

func certificateFault(text string) string {
	if _, err := pki.Parse([]byte(text)); err != nil {
		return "is not a certificate in PEM format, or one of its certificates is damaged. Correct the Secret."
	}
	return ""
}

// keyFault finds nothing without a certificate, whose own problem is reported.
func keyFault(certificate, key string) string {
	if _, err := tls.X509KeyPair([]byte(certificate), []byte(key)); err != nil && certificate != "" {
		return "is not the unencrypted private key of sslCert in PEM format. Correct the Secret."
	}
	return ""
}
