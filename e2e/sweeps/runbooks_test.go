package sweeps

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// troubleshootingEntries returns the text of each section and each alert in troubleshooting.md.
func troubleshootingEntries(t *testing.T) map[string]string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "troubleshooting.md"))
	must(t, err)
	entries := map[string]string{}
	for _, section := range strings.Split(strings.ReplaceAll(string(page), "\n### Cnmsql", "\n## Cnmsql"), "\n## ")[1:] {
		heading, text, _ := strings.Cut(section, "\n")
		entries[heading] = text
	}
	return entries
}

// advised fails unless an entry has the text, which is a remedy in prose or `code`. It returns it without backquotes.
// Pass literals, so that TestQuotedRemediesAreOnThePage finds the call.
func advised(t *testing.T, heading, text string) string {
	t.Helper()
	if !strings.Contains(strings.Join(strings.Fields(troubleshootingEntries(t)[heading]), " "), text) {
		t.Fatalf("%q in troubleshooting.md no longer has %q", heading, text)
	}
	return strings.ReplaceAll(text, "`", "")
}

// advisedBlock returns the command or block of an entry that contains the text.
func advisedBlock(t *testing.T, heading, text string) string {
	t.Helper()
	blocks := codeBlocks(troubleshootingEntries(t)[heading])
	n := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, text) })
	if n < 0 {
		t.Fatalf("%q in troubleshooting.md has no code block with %q", heading, text)
	}
	return blocks[n]
}

// typesAndAnswers runs a command on a terminal.
func (r *sweepRun) typesAndAnswers(t *testing.T, command string, answers ...framework.Answer) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), sweepWithin)
	defer cancel()
	var err error
	r.output, err = r.Shell.Typed(ctx, command, answers...)
	t.Logf("+ %s\n%s", command, r.output)
	must(t, err)
}

func (r *sweepRun) typesAndConfirms(t *testing.T, command string) {
	t.Helper()
	r.typesAndAnswers(t, command, framework.Answer{Asked: "[y/N]", Type: "y"})
}

// typesAndReads repeats a command until its output has all the words.
func (r *sweepRun) typesAndReads(t *testing.T, command string, words ...string) {
	t.Helper()
	NewWithT(t).Eventually(func() (string, error) {
		err := r.run(t, command)
		return r.output, err
	}, reportedWithin, "2s").Should(And(contain(words)...), command)
	t.Logf("+ %s\n%.1000s", command, r.output)
}

// typesAsControl logs in to demo-1 with the page's command, and types SQL.
func (r *sweepRun) typesAsControl(t *testing.T, statements string) {
	t.Helper()
	login := advisedBlock(t, "A Secret was deleted", "-u cnmsql_control")
	if r.flavor.Name == api.FlavorMariaDB {
		login = strings.Replace(login, " mysql -S ", " "+advised(t, "A Secret was deleted", "`mariadb --no-defaults --skip-ssl`")+" -S ", 1)
	}
	r.typesAndAnswers(t, login, framework.Answer{Asked: r.flavor.Prompt, Type: strings.ReplaceAll(statements, "\n", " ") + ` \q`})
	NewWithT(t).Expect(strings.Count(r.output, "Query OK")).To(Equal(strings.Count(statements, ";")), "statements that succeeded")
}

// typesSQL runs statements as root on an instance.
func (r *sweepRun) typesSQL(t *testing.T, instance, statements string) []string {
	t.Helper()
	words, err := asRoot(t, r.e, r.cluster, instance, statements)
	must(t, err)
	return words
}

// typesSpec merges JSON into the spec.
func (r *sweepRun) typesSpec(t *testing.T, spec string) {
	t.Helper()
	r.types(t, patchCommand(spec))
}

// showsSymptom waits until a condition has the reason that the page lists.
func (r *sweepRun) showsSymptom(t *testing.T, reason string) {
	t.Helper()
	must(t, r.await(t, "the reason "+reason, 2*reportedWithin, func(c *api.Cluster) bool {
		n := slices.IndexFunc(c.Status.Conditions, func(c metav1.Condition) bool { return c.Reason == reason })
		if n >= 0 {
			t.Logf("%s: %s", reason, c.Status.Conditions[n].Message)
		}
		return n >= 0
	}))
}

func (r *sweepRun) losesSymptom(t *testing.T, reason string) {
	t.Helper()
	must(t, r.await(t, "the end of "+reason, 2*reportedWithin, func(c *api.Cluster) bool {
		return !slices.ContainsFunc(c.Status.Conditions, func(c metav1.Condition) bool { return c.Reason == reason })
	}))
}

// alertSees waits until a metric of an instance has a value that matches the pattern.
func (r *sweepRun) alertSees(t *testing.T, instance, metric, pattern string) {
	t.Helper()
	series := regexp.MustCompile(`(?m)^` + metric + ` .*$`)
	NewWithT(t).Eventually(func() string {
		return series.FindString(ask(t, r.e, r.cluster, instance, api.PortMetrics, "/metrics"))
	}, reportedWithin, "1s").Should(MatchRegexp(" ("+pattern+")$"), metric)
}
