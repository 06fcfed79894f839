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

	"cnmsql.co/operator/controllers/objects"
)

// drain runs a command in the Pod, prints the marker in $0 when it has exited, and discards the rest of the input.
// The container runtime may not end an exec session whose input is still waiting to be read.
const drain = `"$@"; code=$?; echo "$0" >&2; cat >/dev/null; exit $code`

// containerPoll is how often the container of a running script is checked.
const containerPoll = 2 * time.Second

// errContainerExited is the cause that makes feed kill kubectl.
var errContainerExited = errors.New("the server's container exited during the script, which may be partly applied; see kubectl cnmsql status")

// errScriptInterrupted reports an interrupt, which reaches kubectl but not the client in the Pod.
var errScriptInterrupted = interruption{errors.New("interrupted, but the client in the Pod continues with the statements that it has received; " +
	"to stop it, find its session with SHOW PROCESSLIST and KILL it")}

// feed runs a kubectl exec, and sends it the input until the remote command exits. It does not wait for a blocked Read.
func feed(ctx context.Context, kubectl *exec.Cmd, in io.Reader, errOut io.Writer) error {
	marker := rand.Text()
	kubectl.Args = slices.Insert(kubectl.Args, slices.Index(kubectl.Args, "--")+1, "sh", "-c", drain, marker)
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
	exited := func() bool { return errors.Is(context.Cause(ctx), errContainerExited) }
	defer context.AfterFunc(ctx, func() {
		if exited() {
			_, _ = kubectl.Process.Kill(), stderr.Close()
		}
	})()
	go func() {
		_, _ = io.Copy(stdin, in) // a script keeps its own error, and kubectl reports its own
		_ = stdin.Close()
	}()
	for lines := bufio.NewReader(stderr); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		line, marked := strings.CutSuffix(line, marker+"\n")
		_, _ = io.WriteString(errOut, line)
		if marked {
			_ = stdin.Close()
		}
	}
	switch err = kubectl.Wait(); {
	case err != nil && exited():
		return errContainerExited
	case err != nil && ctx.Err() != nil:
		return errScriptInterrupted
	}
	return err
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
		if s.Name == objects.ContainerMySQL && s.State.Running != nil {
			return s.ContainerID
		}
	}
	return ""
}
