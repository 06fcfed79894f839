package suite

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The plugin's read-only commands, on an idle Cluster. The commands that change something are tested where they are
// used.
func pluginInspectsCluster(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	g := NewWithT(t)
	name, instances := replica(t, e, key), status(t, e, key).Status.InstanceNames
	words, err := asRoot(t, e, key, name, "SELECT @@hostname, CURRENT_USER()")
	must(t, err)
	g.Expect(words).To(Equal([]string{name, "root@localhost"}))
	_, err = asRoot(t, e, key, name, "SELECT nonsense")
	g.Expect(err).To(MatchError(ContainSubstring("Unknown column")), "the client's output is not lost")

	logs := plugin(t, e, key, "logs", key.Name, "--tail", "3")
	certificates := plugin(t, e, key, "certificates", key.Name)
	for _, instance := range instances {
		g.Expect(logs).To(MatchRegexp(`(?m)^` + instance + ` +\S`))
		g.Expect(certificates).To(ContainSubstring(api.ServerTLSSecretName(instance)))
	}
	g.Expect(plugin(t, e, key, "status", key.Name)).To(And(ContainSubstring("Ready"), ContainSubstring("expires first")))

	// The API server accepts the generated manifest.
	manifest := filepath.Join(t.TempDir(), "new.yaml")
	must(t, os.WriteFile(manifest, []byte(plugin(t, e, key, "cluster", "create", "written", "--instances", "5", "--sync", "2", "--required", "--memory", "1Gi")), 0o600))
	_, err = e.Kubectl(t.Context(), "apply", "--dry-run=server", "-f", manifest)
	must(t, err)
}

// The client in a Pod behaves like a local one. It gets its arguments verbatim and its piped input, its exit code
// becomes the plugin's, and it formats for a terminal only if there is one.
func clientBehavesLikeLocalOne(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	shell, err := e.Shell(t.Context(), key.Namespace, t.TempDir())
	must(t, err)
	for name, tc := range map[string]struct {
		line, input string
		out, errs   string
		code        int
	}{
		"words with spaces":              {line: `kubectl cnmsql mysql c1 -- -N -e "SELECT 'a b', \"c  d\""`, out: "a b\tc  d\n"},
		"flags that the plugin has, too": {line: `kubectl cnmsql mysql c1 -- -n -N --verbose -e "SELECT 'x'"`, out: "--------------\nSELECT 'x'\n--------------\n\nx\n"},
		"statements on standard input":   {line: `kubectl cnmsql mysql c1 -- -N`, input: "SELECT 'one';\nSELECT 'ü';\n", out: "one\nü\n"},
		"commands of the client's own":   {line: `kubectl cnmsql mysql c1 -- -e 'SELECT 1 AS one\G'`, out: "*************************** 1. row ***************************\none: 1\n"},
		"no newline at the end":          {line: `kubectl cnmsql mysql c1 -- -N`, input: "SELECT 'last';", out: "last\n"},
		"a script that is cut off":       {line: `kubectl cnmsql mysql c1 -- -N`, input: "SELECT 'whole';\nSELECT 12", out: "whole\n", errs: "error: nothing from line 2", code: 1},
		"a long script":                  {line: `kubectl cnmsql mysql c1 -- -N | wc -l`, input: strings.Repeat("SELECT REPEAT('x', 100);\n", 20000), out: "20000\n"},
		"a statement that is wrong":      {line: `kubectl cnmsql mysql c1 -- -e "SELECT nonsense"`, errs: expected().unknownColumn, code: 1},
		"a flag that is wrong":           {line: `kubectl cnmsql mysql c1 -- --nonsense`, errs: expected().unknownOption, code: 2},
	} {
		t.Run(name, func(t *testing.T) {
			out, errs, err := shell.Piped(t.Context(), tc.line, tc.input)
			if code := framework.ExitCode(err); out != tc.out || !strings.HasPrefix(errs, tc.errs) || code != tc.code {
				t.Errorf("exit code %d, want %d\nout  %q\nwant %q\nerr  %q\nwant %q", code, tc.code, out, tc.out, errs, tc.errs)
			}
		})
	}
	t.Run("at a terminal", func(t *testing.T) {
		out, err := shell.Typed(t.Context(), "kubectl cnmsql mysql c1",
			framework.Answer{Asked: tested.Prompt, Type: "SELECT 'a b' AS drawn; SELECT 'end';"}, framework.Answer{Asked: "| end |", Type: "exit"})
		must(t, err)
		NewWithT(t).Expect(out).To(And(ContainSubstring("| a b   |"), ContainSubstring("Bye")))
	})
	t.Run("at a terminal, into a file", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "out")
		_, err := shell.Typed(t.Context(), `kubectl cnmsql mysql c1 -- -e "SELECT 'a b' AS plain" > `+file)
		must(t, err)
		text, err := os.ReadFile(file)
		must(t, err)
		NewWithT(t).Expect(string(text)).To(Equal("plain\na b\n"))
	})
}
