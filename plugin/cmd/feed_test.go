package cmd

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"cnmsql.co/operator/internal/mysql/sqlscript"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// stallingKubectl runs its command. Like a container runtime, it then hangs if any input is left.
func stallingKubectl(t *testing.T, command string) *exec.Cmd {
	t.Helper()
	const session = `"$@"; code=$?; if [ "$(head -c1 | wc -c)" -gt 0 ]; then exec sleep 600; fi; exit $code`
	return exec.CommandContext(t.Context(), "sh", "-c", session, "--", "sh", "-c", command)
}

func TestAScriptEndsWithItsClient(t *testing.T) {
	idle, producer := io.Pipe()
	defer producer.Close()
	for name, in := range map[string]io.Reader{"endless input": rand.Reader, "an idle producer": idle, "no input": strings.NewReader("")} {
		t.Run(name, func(t *testing.T) {
			g, printed, done := NewWithT(t), &strings.Builder{}, make(chan error, 1)
			go func() {
				done <- feed(t.Context(), stallingKubectl(t, `printf 'ERROR 2013\nlost' >&2; exit 7`), in, printed)
			}()
			g.Eventually(done, "1m").Should(Receive(WithTransform(ExitCode, Equal(7))))
			g.Expect(printed.String()).To(Equal("ERROR 2013\nlost"))
		})
	}
}

func TestAScriptEndsWithItsContainer(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errContainerExited)
	done := make(chan error, 1)
	go func() { done <- feed(ctx, stallingKubectl(t, "kill -9 $PPID"), rand.Reader, io.Discard) }()
	NewWithT(t).Eventually(done, "1m").Should(Receive(MatchError(errContainerExited)))
}

// notifier calls a function at each write.
type notifier func()

func (n notifier) Write(p []byte) (int, error) {
	if len(p) > 0 {
		n()
	}
	return len(p), nil
}

func TestAnInterruptStopsTheClientInThePod(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	stopped := filepath.Join(t.TempDir(), "stopped")
	kubectl := exec.CommandContext(t.Context(), "sh", "-c", `"$@"; exit`, "--",
		"sh", "-c", `trap 'kill $!; touch "$0"' TERM; sleep 600 & echo running >&2; wait`, stopped)
	err := feed(ctx, kubectl, strings.NewReader(""), notifier(interrupt))
	if !errors.Is(err, errScriptStopped) || Told(err) || ExitCode(err) != ExitInterrupted {
		t.Errorf("an interrupted script returned %v with exit code %d, want a message and %d", err, ExitCode(err), ExitInterrupted)
	}
	NewWithT(t).Eventually(stopped, "1m").Should(BeAnExistingFile())
}

func TestASignalThatEndsKubectlFirstStopsTheClientToo(t *testing.T) {
	stopped := filepath.Join(t.TempDir(), "stopped")
	// This kubectl relays the client's first two lines and is then killed, while the client goes on.
	const session = `case $3 in kill*) exec "$@"; esac; exec 3>&2 2>/dev/null; "$@" 2>&1 3>&- | { head -n2 >&3; kill $$; } & exec 3>&-; wait`
	kubectl := exec.CommandContext(t.Context(), "sh", "-c", session, "--",
		"sh", "-c", `trap 'kill $!; touch "$0"' TERM; sleep 600 & echo running >&2; wait`, stopped)
	if err := feed(t.Context(), kubectl, strings.NewReader(""), io.Discard); !errors.Is(err, errScriptStopped) {
		t.Errorf("the script returned %v, want %v", err, errScriptStopped)
	}
	NewWithT(t).Eventually(stopped, "1m").Should(BeAnExistingFile())
}

func TestTheClientGetsTheGuardAfterItsInput(t *testing.T) {
	var got strings.Builder
	err := feed(t.Context(), stallingKubectl(t, "cat >&2"), strings.NewReader("UPDATE t SET a = 1"), &got)
	if want := "UPDATE t SET a = 1" + sqlscript.Guard; err != nil || got.String() != want {
		t.Errorf("the client read %q with the error %v, want %q", &got, err, want)
	}
}

func TestARestartOfTheContainerIsNoticed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "c1-1"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: podlayout.ContainerMySQL, ContainerID: "first", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
		}}
		g, c := NewWithT(t), fake.NewClientBuilder().WithObjects(pod).Build()
		ctx, stop := whileContainerRuns(t.Context(), c, client.ObjectKeyFromObject(pod))
		defer stop()
		g.Consistently(ctx.Done(), 3*containerPoll).ShouldNot(BeClosed())
		pod.Status.ContainerStatuses[0].ContainerID = "second"
		g.Expect(c.Status().Update(t.Context(), pod)).To(Succeed())
		g.Eventually(ctx.Done(), 2*containerPoll).Should(BeClosed())
		g.Expect(context.Cause(ctx)).To(MatchError(errContainerExited))
	})
}
