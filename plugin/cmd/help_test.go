package cmd

import (
	"context"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/plugin/control"
)

// each calls f with every command that does something.
func each(cmd *cobra.Command, f func(*cobra.Command)) {
	if cmd.Runnable() {
		f(cmd)
	}
	for _, sub := range cmd.Commands() {
		each(sub, f)
	}
}

func TestHelpFitsTheTerminal(t *testing.T) {
	each(New(Options{}), func(verb *cobra.Command) {
		w := newWorld(t)
		w.columns = 80
		line := strings.Fields(strings.TrimPrefix(verb.CommandPath(), "kubectl cnmsql"))
		out, err := w.call(append(line, "--help")...)
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(out, "\n"); n > 48 {
			t.Errorf("%s: %d lines", line, n)
		}
		for text := range strings.Lines(out) {
			if utf8.RuneCountInString(text) > 81 {
				t.Errorf("%s: too long: %q", line, text)
			}
		}
	})
}

// The examples in --help work as written, given a Cluster demo.
func TestExamplesWork(t *testing.T) {
	t.Chdir(t.TempDir()) // some write a file, and others read it
	if err := os.WriteFile("schema.sql", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	examples := 0
	each(New(Options{}), func(verb *cobra.Command) {
		for example := range strings.Lines(verb.Example) {
			examples++
			example, _, _ = strings.Cut(strings.TrimSpace(example), " #")
			line, file, _ := strings.Cut(example, " > ")
			line, _, _ = strings.Cut(line, " | ")
			line, _, _ = strings.Cut(line, " < ")
			out, err := demo(t, strings.Fields(strings.TrimPrefix(line, "kubectl cnmsql ")))
			if code := ExitCode(err); code != 0 && (code != ExitInterrupted || !waits(line)) {
				t.Errorf("%s: %v\n%s", example, err, out)
			}
			if file != "" {
				if err := os.WriteFile(file, []byte(out), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
	if examples < 15 {
		t.Errorf("there are %d examples", examples)
	}
}

// waits reports whether a line runs until the operator has acted or the user interrupts it.
func waits(line string) bool {
	return slices.ContainsFunc([]string{"--wait", "--follow", "--watch", "group recover", "undo"}, func(words string) bool { return strings.Contains(line, words) })
}

// demo briefly runs a command line against the Cluster demo, and confirms every prompt.
func demo(t *testing.T, line []string) (string, error) {
	t.Helper()
	c := cluster("a", "demo")
	c.Status.FencedInstances, c.Status.LatestGeneratedNode = nil, 4
	c.Spec = storedCluster().Spec
	if line[0] == "group" {
		c = withoutQuorum("demo")
	}
	if line[0] == "undo" {
		c.Spec.Backup.ContinuousArchiving = &api.ContinuousArchiving{Enabled: new(true)}
	}
	if line[0] == "replica" {
		follow(c)
	}
	w := newWorld(t, append(withAccounts(c), c, sourceSecret(), aClaim(c, "demo-4", "demo-4"),
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: c.ClientTLSSecretName()}})...)
	for _, name := range c.Status.InstanceNames {
		pod := aPod(name, name)
		pod.Labels = map[string]string{api.LabelCluster: "demo", api.LabelInstance: name}
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(c, api.GroupVersion.WithKind("Cluster"))}
		pod.Spec.InitContainers = []corev1.Container{{Name: "bootstrap-controller", Image: "operator"}}
		pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, "10.0.0.1"
		if err := w.client.Create(t.Context(), pod); err != nil {
			t.Fatal(err)
		}
	}
	w.logs = (&written{}).open
	w.kubectl = func(context.Context, io.Reader, ...string) error { return nil }
	var out syncWriter
	o := w.options(&out)
	o.In, o.Terminal, o.Err = strings.NewReader("y\n"), true, io.Discard
	o.Exec = (&fakeInstance{}).exec
	o.Dial, o.checkSource, o.verify = metricsDialer(t), noProblems, comparisonOf(nil)
	o.compare = equalInstances
	o.Ask = func(_ context.Context, _ control.Dialer, _ pki.Identity, _ string, pod *corev1.Pod) (*protocol.Report, error) {
		if line[0] == "accept-loss" && pod.Name == "demo-2" {
			// It is the only instance left.
			return &protocol.Report{Instance: pod.Name, PodUID: string(pod.UID), Server: protocol.Server{State: protocol.ServerRunning}, MySQL: &protocol.MySQL{ReadOnly: true}}, nil
		}
		return nil, io.ErrUnexpectedEOF
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	if waits(strings.Join(line, " ")) {
		time.AfterFunc(100*time.Millisecond, stop)
	}
	verb := New(o)
	verb.SetArgs(line)
	err := verb.ExecuteContext(ctx)
	return out.String(), err
}
