package suite

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/e2e/framework"
)

// registry is an OCI registry on a loopback port.
type registry struct {
	address string
	// serve starts a server for the registry's storage. probe succeeds once that server responds.
	serve, probe []string
}

// startRegistry starts an empty registry that runs until the test ends.
func startRegistry(t *testing.T) registry {
	t.Helper()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address, dir := free.Addr().String(), t.TempDir()
	must(t, free.Close())
	config := filepath.Join(dir, "config.yaml")
	must(t, os.WriteFile(config, fmt.Appendf(nil, `version: 0.1
log: {level: warn}
storage: {filesystem: {rootdirectory: %q}}
http: {addr: %q, secret: test}
`, filepath.Join(dir, "storage"), address), 0o600))
	r := registry{
		address: address,
		serve:   []string{installedTool(t, "docker-registry"), "serve", config},
		probe:   []string{installedTool(t, "crane"), "catalog", address},
	}
	r.start(t)
	return r
}

// serveOnNodes lets every node pull from the registry. A node has its own network namespace and no route to this
// machine, but it shares the file system. So each node runs another server for the same storage on its own loopback
// interface, where containerd accepts plain HTTP.
func (r registry) serveOnNodes(t *testing.T, e *framework.Environment) {
	t.Helper()
	nodes := &corev1.NodeList{}
	must(t, e.Client.List(t.Context(), nodes))
	for _, node := range nodes.Items {
		r.start(t, e.Lab.Script, "exec", node.Name)
	}
}

// start runs a server until the test ends, and waits for it to respond. enter is the command that enters a node, if any.
func (r registry) start(t *testing.T, enter ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "registry.log"))
	must(t, err)
	defer log.Close()
	// Signals do not reach a process behind nsenter, so a shell stops the server when its input is closed.
	untilEOF := []string{"sh", "-c", `"$@" & read -r _; kill $!; wait`, "sh"}
	serve, probe := slices.Concat(enter, untilEOF, r.serve), slices.Concat(enter, r.probe)
	server := exec.Command(serve[0], serve[1:]...)
	server.Stdout, server.Stderr = log, log
	input, err := server.StdinPipe()
	must(t, err)
	must(t, server.Start())
	t.Cleanup(func() {
		if err := errors.Join(input.Close(), server.Wait()); err != nil {
			t.Errorf("stopping %q: %v", serve, err)
		}
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("log of %q:\n%s", serve, text)
		}
	})
	must(t, framework.Await(t.Context(), fmt.Sprintf("a response to %q", probe), time.Minute, func(ctx context.Context) (bool, string, error) {
		out, err := exec.CommandContext(ctx, probe[0], probe[1:]...).CombinedOutput()
		return err == nil, string(out), nil
	}))
}

// installedTool returns the path of a program of .ci/tool, which installs it on first use.
func installedTool(t *testing.T, name string) string {
	t.Helper()
	return output(t, "../../.ci/tool", name)
}
