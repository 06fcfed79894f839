package certificates

import (
	"fmt"
	"slices"
	"strings"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// issued reports whether cert-manager has issued a certificate as last requested; if not, it returns cert-manager's
// message. The condition counts only for its observed generation: after a change it still describes the old one.
func issued(c *cmv1.Certificate) (bool, string) {
	if c == nil {
		return false, "no status yet"
	}
	for _, condition := range c.Status.Conditions {
		if condition.Type != cmv1.CertificateConditionReady {
			continue
		}
		if condition.ObservedGeneration != c.Generation {
			return false, "no status for the latest request yet"
		}
		if condition.Status == cmmeta.ConditionTrue {
			return true, ""
		}
		return false, condition.Message
	}
	return false, "no status yet (check that cert-manager's controller is running)"
}

// expirations returns the expiry times by Secret; nil if nothing was issued.
func (f *facts) expirations() *api.CertificatesStatus {
	texts := map[string]string{}
	for secret, c := range f.providedExpiries() {
		texts[secret] = c.NotAfter.UTC().Format(time.RFC3339)
	}
	for _, c := range f.seen {
		if c != nil && c.Status.NotAfter != nil {
			texts[c.Spec.SecretName] = c.Status.NotAfter.UTC().Format(time.RFC3339)
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return &api.CertificatesStatus{Expirations: texts}
}

// overdue returns when a certificate that is still not renewed needs the user's attention: halfway between
// cert-manager's renewal time and the expiry, whatever validity the issuer actually granted. It returns false if
// cert-manager reports no such times.
func overdue(c *cmv1.Certificate) (time.Time, bool) {
	if c == nil || c.Status.NotAfter == nil || c.Status.RenewalTime == nil {
		return time.Time{}, false
	}
	renewal := c.Status.RenewalTime.Time
	return renewal.Add(c.Status.NotAfter.Sub(renewal) / 2), true
}

// deadline is when the user is warned about an expiring certificate, and when it expires.
type deadline struct {
	name        string
	warnAt, end time.Time
}

// deadlines returns the deadlines of all certificates, sorted by name.
func (f *facts) deadlines() []deadline {
	var list []deadline
	for _, c := range f.seen {
		if at, known := overdue(c); known {
			list = append(list, deadline{c.Name, at, c.Status.NotAfter.Time})
		}
	}
	for secret, c := range f.providedExpiries() {
		list = append(list, deadline{"the user-provided Secret " + secret + ", which you must renew,", c.NotAfter.Add(-warning(c)), c.NotAfter})
	}
	slices.SortFunc(list, func(a, b deadline) int { return strings.Compare(a.name, b.name) })
	return list
}

// requeueAfter is the time until the next warning or reissue is due; 0 for never.
func (f *facts) requeueAfter(late []reissue) time.Duration {
	next := time.Duration(0)
	at := func(t time.Time) {
		if d := t.Sub(f.now); d > 0 && (next == 0 || d < next) {
			next = d
		}
	}
	for _, d := range f.deadlines() {
		at(d.warnAt)
	}
	for _, r := range late {
		at(r.at)
	}
	return next
}

// expiring lists the certificates that are overdue, each with its expiry time.
func (f *facts) expiring() []string {
	var names []string
	for _, d := range f.deadlines() {
		if !d.warnAt.After(f.now) {
			names = append(names, fmt.Sprintf("%s expires at %s", d.name, d.end.UTC().Format(time.RFC3339)))
		}
	}
	return names
}

// pending returns the certificates that are not issued as last requested, and the reason of the first. If they wait for
// the CA, all have the same reason.
func (f *facts) pending() (names []string, first string) {
	for i := range f.wanted {
		if ok, why := issued(f.seen[i]); !ok {
			if len(names) == 0 {
				first = why
			}
			names = append(names, f.wanted[i].Name)
		}
	}
	return names, first
}

// condition reports the certificates that are missing, unusable or overdue for renewal, with the cause. late are those
// that must be reissued.
func (f *facts) condition(r apply.Result, t trusted, late []reissue) metav1.Condition {
	message := "every certificate is issued"
	if t.former != "" {
		message += "; the previous CA stays trusted until these instances are known to present the new certificates: " + t.former
	}
	out := r.Condition(api.ConditionCertificatesReady, message)
	if out.Status != metav1.ConditionTrue {
		return out
	}
	fail := func(reason, format string, args ...any) metav1.Condition {
		out.Status, out.Reason, out.Message = metav1.ConditionFalse, reason, fmt.Sprintf(format, args...)
		return out
	}
	if wrong := f.problems(); wrong.missing {
		return fail(api.ReasonCertificateSecretMissing, "%s", strings.Join(wrong.list, "; "))
	} else if len(wrong.list) > 0 {
		return fail(api.ReasonCertificateUnusable, "%s", strings.Join(wrong.list, "; "))
	}
	if names, first := f.pending(); len(names) > 0 {
		if s := f.cluster.Spec.Certificates; s != nil && s.IssuerRef != nil {
			first += "; if this lasts, check that the issuer " + s.IssuerRef.Name + " exists and is ready, or correct spec.certificates.issuerRef"
		}
		return fail(api.ReasonCertificatePending, "waiting for cert-manager to issue %s; %s: %s", strings.Join(names, ", "), names[0], first)
	}
	if len(late) > 0 {
		return fail(api.ReasonCertificatePending, "%s", waiting(late, f.now))
	}
	if ends := f.expiring(); len(ends) > 0 {
		return fail(api.ReasonCertificateExpiring, "certificates are overdue for renewal, and connections fail once they "+
			"expire: %s; for those from cert-manager, run kubectl describe certificate", strings.Join(ends, ", "))
	}
	return out
}

// absent is the condition while cert-manager is not installed.
func absent() metav1.Condition {
	return metav1.Condition{
		Type: api.ConditionCertificatesReady, Status: metav1.ConditionFalse, Reason: api.ReasonCertManagerMissing,
		Message: "cert-manager is not installed (no kinds Certificate and Issuer in " + cmv1.SchemeGroupVersion.String() +
			"): install cert-manager 1.16 or later; the operator detects it within a minute",
	}
}
