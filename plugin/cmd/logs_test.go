package cmd

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// aPod is an instance's Pod with this container ID; empty for no container.
func aPod(name, id string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: name, UID: types.UID(name + "-uid"), Labels: map[string]string{api.LabelCluster: "c1"}},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
			{Name: "sidecar", ContainerID: "other"},
			{Name: podlayout.ContainerMySQL, ContainerID: id, LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ContainerID: id + "-before"}}},
		}},
	}
}

// written fakes logs: the content by Pod name, and the requests made.
type written struct {
	mu    sync.Mutex
	texts map[string]string
	asked map[string]*corev1.PodLogOptions
}

func (w *written) open(_ context.Context, pod client.ObjectKey, o *corev1.PodLogOptions) (io.ReadCloser, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.asked == nil {
		w.asked = map[string]*corev1.PodLogOptions{}
	}
	w.asked[pod.Name] = o
	return io.NopCloser(strings.NewReader(w.texts[pod.Name])), nil
}

func TestLogsOfAllInstancesAreInTimestampOrder(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"), aPod("c1-1", "x"), aPod("c1-2", "y"), aPod("c1-3", ""))
	l := &written{texts: map[string]string{
		"c1-1": "2026-01-02T03:04:05.1Z one\n2026-01-02T03:04:05.3Z three\n",
		"c1-2": "2026-01-02T03:04:05.2Z two\n",
	}}
	w.logs = l.open
	out, err := w.call("logs", "--tail", "5", "--since", "90s")
	if err != nil || out != "c1-1 one\nc1-2 two\nc1-1 three\n" {
		t.Errorf("%v:\n%s", err, out)
	}
	if o := l.asked["c1-2"]; *o.TailLines != 5 || *o.SinceSeconds != 90 || o.Container != podlayout.ContainerMySQL || o.Follow || o.Previous {
		t.Errorf("asked for %+v", o)
	}
	w.color = true
	if out, err = w.call("logs", "c1", "2", "--timestamps", "--previous"); err != nil || out != "\x1b[36mc1-2\x1b[0m 2026-01-02T03:04:05.2Z two\n" || !l.asked["c1-2"].Previous {
		t.Errorf("%v: %q", err, out)
	}
	if _, err = w.call("logs", "c1", "3"); err == nil || !strings.Contains(err.Error(), "kubectl cnmsql status c1") {
		t.Errorf("without logs: %v", err)
	}
	w.logs = func(context.Context, client.ObjectKey, *corev1.PodLogOptions) (io.ReadCloser, error) {
		return nil, io.ErrUnexpectedEOF
	}
	if out, err = w.call("logs"); err == nil || !strings.Contains(out, "c1-2: unexpected EOF") {
		t.Errorf("when none can be read: %v\n%s", err, out)
	}
	if _, err = w.call("logs", "c1", "9"); err == nil || !strings.Contains(err.Error(), "c1-1 (primary), c1-2, c1-3") {
		t.Errorf("of an unknown instance: %v", err)
	}
}

// Lines are never wrapped, however narrow the terminal is. A wrapped line cannot be searched or copied.
func TestLogsReadTheSameOnEveryScreen(t *testing.T) {
	c := cluster("a", "c1")
	c.Status.InstanceNames = []string{"c1-2", "c1-10"}
	w := newWorld(t, c, aPod("c1-2", "x"), aPod("c1-10", "y"))
	w.logs = (&written{texts: map[string]string{
		"c1-2":  "2026-01-02T03:04:05.1Z {\"level\":\"info\",\"msg\":\"replication follows another source\",\"source\":\"c1-10.a.svc\",\"reason\":\"the primary has changed\"}\n",
		"c1-10": "2026-01-02T03:04:05.2Z 2026-01-02T03:04:05.199000Z 0 [System] [MY-010931] [Server] /usr/sbin/mysqld: ready for connections.\n",
	}}).open
	for _, w.columns = range []int{0, 60, 80} {
		for file, args := range map[string][]string{"logs": {"logs"}, "logs-one": {"logs", "c1", "2", "--timestamps"}} {
			out, err := w.call(args...)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, file, out)
		}
	}
	w.color = true
	out, err := w.call("logs")
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "logs-colour", strings.ReplaceAll(out, "\x1b", "ESC"))
}

var update = flag.Bool("update", false, "rewrite the golden files")

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name+".txt")
	if *update {
		if err := errors.Join(os.MkdirAll("testdata", 0o755), os.WriteFile(path, []byte(got), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// syncWriter may be read while it is written.
type syncWriter struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (w *syncWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.Write(p)
}

func (w *syncWriter) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.String()
}

// until waits for a text.
func (w *syncWriter) until(t *testing.T, text string) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); !strings.Contains(w.String(), text); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("no %q in %q", text, w.String())
		}
	}
}

func TestFollowedLogsIncludeLaterContainers(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"), aPod("c1-1", "x"))
	l := &written{texts: map[string]string{"c1-1": "2026-01-02T03:04:05.1Z one\n", "c1-2": "2026-01-02T03:04:05.2Z two\n"}}
	w.logs = l.open
	var out syncWriter
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.run(ctx, &out, "logs", "c1", "-f", "--tail", "1") }()
	out.until(t, "c1-1 one")
	if err := w.client.Create(ctx, aPod("c1-2", "y")); err != nil {
		t.Fatal(err)
	}
	out.until(t, "c1-2 two")
	l.mu.Lock()
	if l.asked["c1-2"].TailLines != nil {
		t.Error("the log of a later container is incomplete")
	}
	l.texts["c1-1"] = "2026-01-02T03:04:06Z again\n"
	l.mu.Unlock()
	if err := w.client.Status().Update(ctx, aPod("c1-1", "z")); err != nil {
		t.Fatal(err)
	}
	out.until(t, "c1-1 again")
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestTheClientIsStartedInThePodAndNoPasswordLeavesIt(t *testing.T) {
	running := func(name string) *corev1.Pod {
		pod := aPod(name, "x")
		pod.Status.Phase = corev1.PodRunning
		return pod
	}
	w := newWorld(t, cluster("a", "c1"), running("c1-1"), running("c1-2"))
	var ran []string
	w.kubectl = func(_ context.Context, _ io.Reader, args ...string) error { ran = args; return nil }
	for _, tc := range []struct {
		args, want []string
	}{
		{[]string{"mysql"}, []string{"exec", "--namespace", "a", "--quiet", "--stdin", "c1-1", "--container", "mysql", "--", "sh", "-c", login(flavor.Default()), "mysql", "root", "piped"}},
		{[]string{"shell", "c1", "2", "--context", "prod", "--as=me", "--as-group=g", "--as-group=h", "--", "-e", "DO 1"},
			[]string{"--as=me", "--as-group=g", "--as-group=h", "--context=prod", "exec", "--namespace", "a", "--quiet", "c1-2", "--container", "mysql", "--", "sh", "-c", login(flavor.Default()), "mysql", "root", "typed", "-e", "DO 1"}},
		{[]string{"mysql", "c1", "--", "-n", "x"},
			[]string{"exec", "--namespace", "a", "--quiet", "--stdin", "c1-1", "--container", "mysql", "--", "sh", "-c", login(flavor.Default()), "mysql", "root", "piped", "-n", "x"}},
		{[]string{"mysql", "2"},
			[]string{"exec", "--namespace", "a", "--quiet", "--stdin", "c1-2", "--container", "mysql", "--", "sh", "-c", login(flavor.Default()), "mysql", "root", "piped"}},
		{[]string{"mysql", "--account", "app", "--", "-e", "DO 1"},
			[]string{"exec", "--namespace", "a", "--quiet", "c1-1", "--container", "mysql", "--", "sh", "-c", login(flavor.Default()), "mysql", "app", "typed", "--database=app", "-e", "DO 1"}},
		{[]string{"mysql", "--", "-sNe", "DO 1"},
			[]string{"exec", "--namespace", "a", "--quiet", "c1-1", "--container", "mysql", "--", "sh", "-c", login(flavor.Default()), "mysql", "root", "typed", "-sNe", "DO 1"}},
	} {
		if _, err := w.call(tc.args...); err != nil || !slices.Equal(ran, tc.want) {
			t.Errorf("%q: %v\nran  %q\nwant %q", tc.args, err, ran, tc.want)
		}
	}
	for _, tc := range []struct {
		typed bool
		width int
		tty   bool
	}{{true, 80, true}, {true, 0, false}, {false, 80, false}} {
		w.terminal, w.columns = tc.typed, tc.width
		if _, err := w.call("mysql"); err != nil || slices.Contains(ran, "--tty") != tc.tty || slices.Contains(ran, "typed") != tc.typed {
			t.Errorf("typed %t, %d columns: %v, ran %q", tc.typed, tc.width, err, ran)
		}
	}
	ran = nil
	w.update("c1", func(c *api.Cluster) { c.Status.CurrentPrimary, c.Status.FencedInstances = "", []string{"c1-2"} })
	pending := running("c1-1")
	pending.Status.Phase = corev1.PodPending
	if err := w.client.Status().Update(t.Context(), pending); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][]string{
		"there is no primary":          {"mysql"},
		"unknown account \"boss\"":     {"mysql", "--account", "boss"},
		"no instance \"7\"":            {"mysql", "c1", "7"},
		"no Cluster \"7\"":             {"mysql", "7"},
		"fence off c1 c1-2":            {"mysql", "c1", "2"},
		"c1-1 is Pending, not Running": {"mysql", "c1", "1"},
		"c1-3 has no Pod":              {"mysql", "c1", "3"},
		"-- -e 'SELECT 1'":             {"mysql", "c1", "-e", "SELECT 1"},
		"unexpected argument \"2\"":    {"mysql", "c1", "1", "2", "--", "-e", "SELECT 1"},
	} {
		if _, err := w.call(args...); err == nil || !strings.Contains(err.Error(), want) || ran != nil {
			t.Errorf("%q: %v, ran %q", args, err, ran)
		}
	}
}

// Tests the script that runs inside the Pod. Passwords, arguments and the exit code pass unchanged, whatever they
// contain.
func TestLoginPassesItsInputUnchanged(t *testing.T) {
	dir := t.TempDir()
	write := func(path, content string, mode os.FileMode) {
		t.Helper()
		path = filepath.Join(dir, path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), mode)); err != nil {
			t.Fatal(err)
		}
	}
	write("bin/mysql", "#!/bin/sh\nif [ \"$2\" = --help ]; then cat \"$0.help\"; exit; fi\nprintf '%s\\n' \"$MYSQL_PWD\" \"$@\"\nexit 7\n", 0o755)
	// A user-provided root Secret may hold any user name, but the account is still root.
	write("credentials/root/username", "admin", 0o600)
	write("credentials/app/username", "shop's \"owner\"", 0o600)
	script := strings.ReplaceAll(login(flavor.Default()), objects.PathCredentials, filepath.Join(dir, "credentials"))
	script = strings.Replace(script, podlayout.PathRun+"/passwords", filepath.Join(dir, "passwords"), 1)
	run := func(account, inputKind string, arguments ...string) []string {
		t.Helper()
		c := exec.CommandContext(t.Context(), "sh", append([]string{"-c", script, "mysql", account, inputKind}, arguments...)...)
		c.Env = []string{"PATH=" + filepath.Join(dir, "bin") + ":" + os.Getenv("PATH")}
		out, err := c.Output()
		ended := (*exec.ExitError)(nil)
		if !errors.As(err, &ended) || ended.ExitCode() != 7 {
			t.Errorf("%s: %v", account, err)
		}
		return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	}
	write("bin/mysql.help", "  --comments          Preserve comments.\n", 0o600)
	write("credentials/root/password", "late", 0o600)
	write("passwords/root", "rotated", 0o600)
	if got := run("root", "typed")[0]; got != "rotated" || os.Remove(filepath.Join(dir, "passwords/root")) != nil {
		t.Errorf("logged in with %q, not with the instance manager's password", got)
	}
	for account, user := range map[string]string{"root": "root", "app": `shop's "owner"`} {
		for _, password := range []string{"simple", `a#b'c"d\e;f %p@/:?é$HOME`, "`id`", " with blanks ", "-p"} {
			write("credentials/"+account+"/password", password, 0o600)
			arguments := []string{"-e", "select 'a b'", "-n", "x", "", "$HOME"}
			want := append([]string{password, "--socket=" + podlayout.PathRun + "/mysql.sock", "--user=" + user, "--default-character-set=utf8mb4"}, arguments...)
			if got := run(account, "typed", arguments...); !slices.Equal(got, want) {
				t.Errorf("%s with %q: got %q, want %q", account, password, got, want)
			}
		}
	}
	// A client that accepts its own commands only with a flag.
	write("bin/mysql.help", "  --commands          Enable client commands.\n", 0o600)
	for inputKind, want := range map[string]bool{"typed": true, "piped": false} {
		if got := run("root", inputKind, "-e", "SELECT 1\\G"); slices.Contains(got, "--commands") != want || got[len(got)-1] != "SELECT 1\\G" {
			t.Errorf("%s: %q", inputKind, got)
		}
	}
}
