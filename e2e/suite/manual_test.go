package suite

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/labtest"
)

// manualPage is a page whose code blocks are run in order. The blocks come from the page itself.
type manualPage struct {
	file, namespace string
	// prepare supplies the prerequisites that the page declares.
	prepare func(*testing.T, *pageRun)
	// substitutions are the only differences between the page and what is run.
	substitutions []pageSubstitution
	// steps has one entry for each command and each manifest, in the page's order.
	steps []pageStep
}

// pageStep says what is expected of one command or manifest.
type pageStep struct {
	// starts is the beginning of its text.
	starts string
	// prints is part of its output, and fails requires a nonzero exit code.
	prints string
	fails  bool
	// notRun is the reason to skip it.
	notRun string
	// otherRun leaves it to another run of the same page.
	otherRun bool
	// onServer names the plain server that runs the block, which is SQL.
	onServer string
	// before brings about the situation that the page describes. after checks the effect.
	before, after func(*testing.T, *pageRun)
}

// pageSubstitution replaces the matches of a pattern. ${1} in the replacement is the pattern's first group, and
// <name> is an entry of pageRun.values.
type pageSubstitution struct{ pattern, replacement string }

// storeSubstitutions point a page at the lab's S3 server, whose certificate is from a private CA.
var storeSubstitutions = []pageSubstitution{
	{`=ACCESS_KEY\b`, "=<access key>"},
	{`=SECRET_KEY\b`, "=<secret key>"},
	{`bucket: backups`, "bucket: <bucket>"},
	{`( +)endpoint: https://s3\.example\.com`, "${1}tls: {caBundleSecret: {name: <bucket>, key: ca.crt}}\n${1}endpoint: <endpoint>"},
}

func manualPages() []manualPage { return []manualPage{backupPage(), productionPage(), proxyPage()} }

// This test needs no lab, so a page that outgrows its steps fails in make test.
func TestManualPagesHaveAStepForEachBlock(t *testing.T) {
	for _, p := range append(append(manualPages(), bitnamiPage()), replicaPages()...) {
		t.Run(p.file, func(t *testing.T) {
			text := strings.Join(p.blocks(t), "\n")
			for _, s := range p.substitutions {
				NewWithT(t).Expect(regexp.MustCompile(s.pattern).MatchString(text)).To(BeTrue(), "the substitution %q is unused", s.pattern)
			}
		})
	}
}

func TestManualPagesRunAsWritten(t *testing.T) {
	extended(featureBackup).parallel(t)
	for _, p := range manualPages() {
		t.Run(p.file, func(t *testing.T) {
			onlyMySQL(t, "the page describes MySQL")
			e := environment(t)
			t.Parallel()
			p.run(t, e)
		})
	}
}

func (p manualPage) run(t *testing.T, e *framework.Environment) {
	t.Helper()
	blocks, r := p.blocks(t), newPageRun(t, e, p)
	p.prepare(t, r)
	for n, step := range p.steps {
		r.step(t, step, blocks[n])
	}
}

// stepsIf returns the steps, marked as not run unless they belong to this run of the page.
func stepsIf(selected bool, steps ...pageStep) []pageStep {
	for n := range steps {
		steps[n].otherRun = steps[n].otherRun || !selected
	}
	return steps
}

// blocks returns the page's commands and manifests, and fails unless they match the steps one to one.
func (p manualPage) blocks(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", p.file))
	must(t, err)
	blocks := codeBlocks(string(text))
	for n, block := range blocks {
		if n >= len(p.steps) || !strings.HasPrefix(block, p.steps[n].starts) {
			t.Fatalf("step %d of %s is missing or is for another block; add one for:\n%s", n+1, p.file, block)
		}
	}
	if len(p.steps) > len(blocks) {
		t.Fatalf("%s no longer has %q", p.file, p.steps[len(blocks)].starts)
	}
	return blocks
}

// pageRun is a reader with an empty directory and an empty namespace.
type pageRun struct {
	e        *framework.Environment
	page     manualPage
	terminal *labtest.Terminal
	bucket   *framework.Bucket
	dir      string
	// values fill the substitutions.
	values map[string]string
	// servers are the reader's servers outside the operator, by name.
	servers map[string]*framework.PlainServer
	// output is that of the last command.
	output string
}

func newPageRun(t *testing.T, e *framework.Environment, p manualPage) *pageRun {
	t.Helper()
	terminal := labtest.NewTerminal(t, e, p.namespace)
	return &pageRun{
		e: e, page: p, terminal: terminal, dir: terminal.Dir,
		servers: map[string]*framework.PlainServer{}, values: map[string]string{"image": tested.Image},
	}
}

// provideKeygen puts age-keygen in the reader's PATH.
func (r *pageRun) provideKeygen(t *testing.T) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(r.dir, "bin")+"/", "filippo.io/age/cmd/age-keygen").CombinedOutput()
	if err != nil {
		t.Fatalf("building age-keygen: %v\n%s", err, out)
	}
}

// provideBucket creates the bucket that storeSubstitutions name.
func (r *pageRun) provideBucket(t *testing.T) {
	t.Helper()
	e, p := r.e, r.page
	r.bucket = newBucket(t, p.namespace, "manual")
	access := &corev1.Secret{}
	must(t, e.Client.Get(t.Context(), r.key(r.bucket.Name), access))
	maps.Copy(r.values, map[string]string{
		"bucket": r.bucket.Name, "endpoint": r.bucket.Store().ObjectStore.Endpoint,
		"access key": string(access.Data[framework.KeyAccessKeyID]), "secret key": string(access.Data[framework.KeySecretAccessKey]),
	})
}

func (r *pageRun) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: r.page.namespace, Name: name}
}

// manifestName is the first line of a block that the reader saves as a file.
var manifestName = regexp.MustCompile(`^# ([a-z-]+\.yaml)\n`)

func (r *pageRun) step(t *testing.T, s pageStep, block string) {
	t.Helper()
	if s.otherRun {
		return
	}
	if s.notRun != "" {
		t.Logf("not run, because %s: %s", s.notRun, block)
		return
	}
	begun := time.Now()
	if s.before != nil {
		s.before(t, r)
	}
	if name := manifestName.FindStringSubmatch(block); name != nil {
		must(t, os.WriteFile(filepath.Join(r.dir, name[1]), []byte(r.substitute(block)+"\n"), 0o600))
		return
	}
	var err error
	if s.onServer != "" {
		r.output, err = r.servers[s.onServer].SQL(t.Context(), r.substitute(block))
	} else {
		err = r.run(t, r.substitute(block))
	}
	t.Logf("%.1f s: %s\n%s", time.Since(begun).Seconds(), block, r.output)
	if (err != nil) != s.fails {
		t.Fatalf("%s: got the error %v; expected one: %t", s.starts, err, s.fails)
	}
	// The next steps can still run, so one run reports all wrong outputs.
	if !strings.Contains(r.output, s.prints) {
		t.Errorf("%s: the output lacks %q", s.starts, s.prints)
	}
	if s.after != nil {
		s.after(t, r)
	}
}

func (r *pageRun) substitute(block string) string {
	for _, s := range r.page.substitutions {
		replacement := s.replacement
		for name, value := range r.values {
			replacement = strings.ReplaceAll(replacement, "<"+name+">", value)
		}
		block = regexp.MustCompile(s.pattern).ReplaceAllString(block, replacement)
	}
	return block
}

// run runs a command in the reader's directory, and keeps its output.
func (r *pageRun) run(t *testing.T, command string) (err error) {
	t.Helper()
	r.output, err = r.terminal.Run(t, command)
	return err
}

// query runs SQL as root on a Cluster's primary, and returns the words of the result.
func (r *pageRun) query(t *testing.T, cluster, sql string) []string {
	t.Helper()
	return r.terminal.Query(t, cluster, sql)
}

// kubectlAtEnd undoes a change outside the page's namespace.
func (r *pageRun) kubectlAtEnd(t *testing.T, args ...string) {
	t.Helper()
	r.terminal.KubectlAtEnd(t, args...)
}
