package cmd

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestWatchedStatusIsRedrawnOnChange(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"), aPod("c1-1", "x"))
	var out syncWriter
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.run(ctx, &out, "status", "--watch") }()
	out.until(t, "State      Ready")
	w.update("c1", func(c *api.Cluster) { c.Status.Phase = api.PhaseFailingOver })
	out.until(t, "State      FailingOver")
	if n := strings.Count(out.String(), "Cluster    a/c1"); n != 2 {
		t.Errorf("drawn %d times for one change:\n%s", n, out.String())
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if _, err := w.call("status", "-w", "-o", "json"); err == nil || !strings.Contains(err.Error(), "kubectl get mysql -w") {
		t.Errorf("for a program: %v", err)
	}
	if _, err := w.call("status", "c9", "-w"); err == nil || !strings.Contains(err.Error(), "c1") {
		t.Errorf("of an unknown Cluster: %v", err)
	}
}

func TestATerminalIsFilledToItsWidthAndNoFurther(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	w.update("c1", func(c *api.Cluster) { c.Status.PhaseReason = strings.Repeat("word ", 50) })
	w.columns = 60
	out, err := w.call("status")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(out) {
		if len([]rune(line)) > 61 {
			t.Errorf("too long: %q", line)
		}
	}
	var screen syncWriter
	ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
	defer stop()
	go func() { _ = w.run(ctx, &screen, "status", "-w") }()
	screen.until(t, clear+"Cluster    a/c1")
}

// The most important lines come first, and must not scroll away.
func TestAWatchedStatusIsNoHigherThanTheTerminal(t *testing.T) {
	text := "1\n2\n3\n4\n5\n"
	for rows, want := range map[int]string{0: text, 6: text, 5: "1\n2\n3\n(2 more lines: enlarge the window, or omit --watch)\n"} {
		if got := firstRows(text, rows); got != want {
			t.Errorf("%d rows: %q", rows, got)
		}
	}
	w := newWorld(t, cluster("a", "c1"))
	w.columns, w.rows = 80, 5
	var screen syncWriter
	ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
	defer stop()
	go func() { _ = w.run(ctx, &screen, "status", "-w") }()
	screen.until(t, "more lines: enlarge the window")
}

func TestCertificatesComeFromTheStatus(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	if out, err := w.call("certificates"); err != nil || !strings.Contains(out, "No certificates yet") {
		t.Errorf("%v: %s", err, out)
	}
	w.update("c1", func(c *api.Cluster) {
		c.Status.Certificates = &api.CertificatesStatus{Expirations: map[string]string{"c1-ca": "2036-03-01T12:00:00Z", "c1-1-server-tls": "2020-05-25T12:00:00Z"}}
	})
	out, err := w.call("certificates", "c1")
	if lines := strings.Split(out, "\n"); err != nil || len(lines) < 3 || !strings.HasPrefix(lines[1], "c1-1-server-tls  2020-05-25 12:00 UTC  EXPIRED") || !strings.Contains(lines[2], "CA that signs") {
		t.Errorf("%v:\n%s", err, out)
	}
	if strings.Contains(out, "in time") || !strings.Contains(out, "c1-1-server-tls was not renewed") {
		t.Errorf("the expired certificate is not reported:\n%s", out)
	}
	if out, err = w.call("certificates", "-o", "json"); err != nil || !strings.Contains(out, `"expires": "2036-03-01T12:00:00Z"`) {
		t.Errorf("%v:\n%s", err, out)
	}
}

// The output marks the certificates that the user provides.
func TestUserProvidedCertificatesAreMarked(t *testing.T) {
	c := cluster("a", "c1")
	c.Spec.Certificates = &api.CertificatesConfiguration{
		ServerCASecret: &corev1.LocalObjectReference{Name: "my-ca"}, ServerTLSSecret: &corev1.LocalObjectReference{Name: "my-server"},
		ClientCASecret: &corev1.LocalObjectReference{Name: "my-clients"},
	}
	c.Status.Certificates = &api.CertificatesStatus{Expirations: map[string]string{}}
	for _, secret := range []string{"c1-ca", "c1-1-server-tls", "c1-replication-tls", "c1-replica-tls", "my-ca", "my-server", "my-clients"} {
		c.Status.Certificates.Expirations[secret] = "2126-03-01T12:00:00Z"
	}
	out, err := newWorld(t, c).call("certificates")
	if err != nil {
		t.Fatal(err)
	}
	for secret, use := range map[string]string{
		"my-server": "user-provided: spec.certificates.serverTLSSecret", "my-ca": "user-provided: spec.certificates.serverCASecret",
		"my-clients": "user-provided: spec.certificates.clientCASecret", "c1-1-server-tls": "instance manager of c1-1", "c1-replica-tls": "replication client", "c1-replication-tls": "replication client, unless spec.certificates overrides it",
	} {
		if !slices.ContainsFunc(strings.Split(out, "\n"), func(line string) bool {
			return strings.HasPrefix(line, secret+" ") && strings.HasSuffix(line, "  "+use)
		}) {
			t.Errorf("%s is not shown as %q:\n%s", secret, use, out)
		}
	}
	if !strings.Contains(out, "You must renew the user-provided certificates") {
		t.Errorf("there is no hint to renew:\n%s", out)
	}
}
