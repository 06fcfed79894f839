package cmd

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/internal/mysql/sqlscript"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// receive runs a client in the Pod, with sqlscript.Guard after its input. It prints the marker in $0 twice: with the client's
// process ID, and alone when the client has exited. Then it discards the rest of the input, because the container runtime
// may not end an exec session whose input is still waiting to be read.
const receive = `{ cat; printf %s '` + sqlscript.Guard + `'; } |
{ sh -c 'echo "$0$$" >&2; exec "$@"' "$0" "$@"; code=$?; echo "$0" >&2; cat >/dev/null; exit $code; }`

// stopTimeout bounds the exec that stops the client of an interrupted script.
const stopTimeout = 10 * time.Second

// containerPoll is how often the container of a running script is checked.
const containerPoll = 2 * time.Second

// errContainerExited is the cause that makes feed kill kubectl.
var errContainerExited = errors.New("the server's container exited during the script, which may be partly applied; see kubectl cnmsql status")

// The errors of an interrupted script, by whether its client is known to have stopped.
var (
	errScriptStopped = interruption{errors.New("interrupted, so the script may be partly applied; its last statement may still be running, " +
		"see SHOW PROCESSLIST")}
	errScriptContinues = interruption{errors.New("interrupted, but the client in the Pod may continue with the statements that it has received; " +
		"to stop it, find its session with SHOW PROCESSLIST and KILL it")}
)

// feed runs a kubectl exec, and sends it a script until the remote client exits or ctx ends. It does not wait for a blocked Read.
func feed(ctx context.Context, kubectl *exec.Cmd, in io.Reader, errOut io.Writer) error {
	marker, remote := rand.Text(), slices.Index(kubectl.Args, "--")+1
	own := slices.Clone(kubectl.Args[1:remote])
	kubectl.Args = slices.Insert(kubectl.Args, remote, "sh", "-c", receive, marker)
	stdin, err := kubectl.StdinPipe()
	if err != nil {
		return err
	}
	stderr, err := kubectl.StderrPipe()
	if err != nil {
		return err
	}
	if err := kubectl.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _, _ = kubectl.Process.Kill(), stderr.Close() })()
	// Only a client that can be stopped gets any input.
	send := func() {
		_, _ = io.Copy(stdin, in) // a script keeps its own error, and kubectl reports its own
		_ = stdin.Close()
	}
	pid := followClient(stderr, errOut, marker, send, stdin)
	err = kubectl.Wait()
	// A terminal signals kubectl too, which may then exit before ctx ends.
	interrupted := ctx.Err() != nil || kubectl.ProcessState.ExitCode() < 0
	switch {
	case errors.Is(context.Cause(ctx), errContainerExited) && err != nil:
		return errContainerExited
	case errors.Is(context.Cause(ctx), errContainerExited), !interrupted:
		return err
	case pid == "":
		return errScriptStopped
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	stop := exec.CommandContext(ctx, kubectl.Path, append(own, "sh", "-c", `kill "$0" || :`, pid)...) // #nosec G204 -- the same kubectl
	if stop.Run() != nil {
		return errScriptContinues
	}
	return errScriptStopped
}

// followClient copies the client's errors without the markers of receive. It starts send when the client runs, and closes
// stdin when it has exited. It returns the client's process ID, or "" if the client is not known to run.
func followClient(stderr io.Reader, errOut io.Writer, marker string, send func(), stdin io.Closer) (pid string) {
	for lines := bufio.NewReader(stderr); ; {
		line, err := lines.ReadString('\n')
		line, rest, marked := strings.Cut(line, marker)
		_, _ = io.WriteString(errOut, line)
		if err != nil {
			return pid
		}
		if !marked {
			continue
		}
		if pid = strings.TrimSpace(rest); pid == "" {
			_ = stdin.Close()
		} else {
			go send()
		}
	}
}

// whileContainerRuns returns a context that ends with errContainerExited when the server's container does, as after an
// OOM kill. Nothing drains the input then. A Pod that cannot be read counts as unchanged.
func whileContainerRuns(ctx context.Context, c client.Reader, key client.ObjectKey) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for first := ""; ctx.Err() == nil; {
			if pod := new(corev1.Pod); c.Get(ctx, key, pod) == nil {
				if id := runningContainer(pod); first == "" {
					first = id
				} else if id != first {
					cancel(errContainerExited)
				}
			}
			select {
			case <-ctx.Done():
			case <-time.After(containerPoll):
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

// runningContainer returns the ID of the server's container, or "" if it does not run.
func runningContainer(pod *corev1.Pod) string {
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == podlayout.ContainerMySQL && s.State.Running != nil {
			return s.ContainerID
		}
	}
	return ""
}
