package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Certificate is one that a Cluster uses.
type Certificate struct {
	Secret string `json:"secret"`
	// For describes its purpose.
	For     string    `json:"for"`
	Expires time.Time `json:"expires"`

	// userProvided is true if spec.certificates names the Secret, so that cert-manager does not renew it.
	userProvided bool
}

// Certificates are those that a Cluster uses according to its status, sorted by expiry.
type Certificates struct {
	Namespace    string        `json:"namespace"`
	Cluster      string        `json:"cluster"`
	Certificates []Certificate `json:"certificates"`
	// Problem is the problem that the Cluster reports about them; empty if there is none.
	Problem string `json:"problem"`
}

// NewCertificates reads them from the status.
func NewCertificates(c *api.Cluster) Certificates {
	out := Certificates{Namespace: c.Namespace, Cluster: c.Name, Certificates: certificates(c)}
	for _, condition := range conditions(&c.Status) {
		if condition.Type == api.ConditionCertificatesReady && !condition.Good {
			out.Problem = join(condition.Reason, condition.Message)
		}
	}
	return out
}

func certificates(c *api.Cluster) []Certificate {
	out := []Certificate{}
	if c.Status.Certificates == nil {
		return out
	}
	for secret, end := range c.Status.Certificates.Expirations {
		at, err := time.Parse(time.RFC3339, end)
		if err == nil {
			out = append(out, Certificate{Secret: secret, For: purpose(c, secret), Expires: at, userProvided: providedBy(c, secret) != ""})
		}
	}
	slices.SortFunc(out, func(a, b Certificate) int {
		return cmp.Or(a.Expires.Compare(b.Expires), strings.Compare(a.Secret, b.Secret))
	})
	return out
}

func purpose(c *api.Cluster, secret string) string {
	switch secret {
	case c.CASecretName():
		return "CA that signs the other certificates"
	case c.ClientTLSSecretName():
		return "control API client (operator and plugin)"
	case c.ReplicaTLSSecretName():
		return "replication client"
	case c.ReplicationTLSSecretName():
		return "replication client, unless spec.certificates overrides it"
	}
	for _, instance := range c.Status.InstanceNames {
		server := c.MySQLTLSSecretName(instance)
		switch {
		case secret == server && secret == api.ServerTLSSecretName(instance):
			return "mysqld and instance manager of " + instance
		case secret == server && providedBy(c, secret) == "":
			return "mysqld of " + instance
		case secret == api.ServerTLSSecretName(instance):
			return "instance manager of " + instance
		}
	}
	if field := providedBy(c, secret); field != "" {
		return "user-provided: spec.certificates." + field
	}
	return "a new or removed instance"
}

// providedBy is the spec field that names a user-provided Secret; empty for an issued one.
func providedBy(c *api.Cluster, secret string) string {
	s := c.Spec.Certificates
	if s == nil {
		return ""
	}
	for _, f := range []struct {
		name string
		ref  *corev1.LocalObjectReference
	}{
		{"serverTLSSecret", s.ServerTLSSecret}, {"replicationTLSSecret", s.ReplicationTLSSecret},
		{"serverCASecret", s.ServerCASecret}, {"clientCASecret", s.ClientCASecret},
	} {
		if f.ref != nil && f.ref.Name == secret {
			return f.name
		}
	}
	return ""
}

// Text formats the certificates for the terminal.
func (s Certificates) Text(on Screen) string {
	if len(s.Certificates) == 0 {
		return on.Fit(join("No certificates yet", s.Problem) + "\n")
	}
	var b strings.Builder
	t := table{head: []string{"SECRET", "EXPIRES", "IN", "PURPOSE"}, spare: []string{"EXPIRES"}, prose: 20}
	for _, c := range s.Certificates {
		t.row(c.Secret, c.Expires.UTC().Format("2006-01-02 15:04 MST"), left(c.Expires, on.Now), c.For)
	}
	t.write(&b, on.Width)
	fmt.Fprintf(&b, "\n%s\n", s.outlook(on.Now))
	return on.Fit(b.String())
}

// outlook describes how the certificates are renewed, or what is wrong.
func (s Certificates) outlook(now time.Time) string {
	isYours := func(c Certificate) bool { return c.userProvided }
	first := s.Certificates[0]
	switch expired := !first.Expires.After(now); {
	case s.Problem != "":
		return s.Problem
	case expired && isYours(first):
		return first.Secret + " has expired. It is user-provided: put a new certificate into the Secret."
	case expired:
		return fmt.Sprintf("%s was not renewed: see kubectl describe certificate %s.", first.Secret, first.Secret)
	case slices.ContainsFunc(s.Certificates, isYours):
		return "You must renew the user-provided certificates; cert-manager renews the others."
	}
	return "cert-manager renews them before they expire."
}

// left is the time until an expiry.
func left(end, now time.Time) string {
	if !end.After(now) {
		return "EXPIRED"
	}
	return age(end.Sub(now))
}

// certificatesText is the status line with the next expiry.
func (s Status) certificatesText(row rowFunc, now time.Time) {
	if len(s.Certificates) == 0 {
		row("TLS", "no certificates yet")
		return
	}
	next := s.Certificates[0]
	if !next.Expires.After(now) {
		row("TLS", "the certificate %s EXPIRED at %s", next.Secret, next.Expires.UTC().Format(time.RFC3339))
		return
	}
	row("TLS", "%d certificates; %s expires first, in %s unless renewed", len(s.Certificates), next.Secret, left(next.Expires, now))
}
