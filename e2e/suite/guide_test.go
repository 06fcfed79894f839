package suite

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/e2e/framework"
)

// guidePage is a page of docs/guide. It shows the expected outputs itself, so steps lists, in order, only the commands
// that need more than that.
type guidePage struct {
	file  string
	steps []pageStep
	// anyPrimary is set from the first page on which the operator chooses the primary. Any replica may be its choice.
	anyPrimary bool
}

// guideStep is a command or manifest of the guide, with what is expected of it.
type guideStep struct {
	pageExample
	pageStep
	anyPrimary bool
}

// A new user follows the guide from its first page to its last, on one Cluster, and sees the outputs that it shows.
func TestGuideRunsAsWritten(t *testing.T) {
	extended(featureOperations).require(t)
	onlyMySQL(t, "the guide describes MySQL")
	e := environment(t)
	framework.InstallCSI(t)
	must(t, loadServer(e, framework.MySQLSeries("8.4")))
	r := newPageRun(t, e, manualPage{namespace: "prod", substitutions: guideSubstitutions()})
	r.provideBucket(t)
	r.followGuide(t, guidePages())
}

func (r *pageRun) followGuide(t *testing.T, pages []guidePage) {
	t.Helper()
	explainFailure(t, r.e, r.key("shop"))
	for _, page := range pages {
		t.Run(page.file, func(t *testing.T) {
			for _, s := range page.read(t) {
				r.step(t, s.pageStep, s.Code)
				s.compareOutput(t, r)
			}
		})
	}
}

// This test needs no lab, so a page that loses a command which the run relies on fails in make test.
func TestGuideHasTheCommandsOfItsSteps(t *testing.T) {
	var code []string
	for _, page := range append(guidePages(), laptopPage()) {
		for _, s := range page.read(t) {
			code = append(code, s.Code)
			if s.notRun != "" && s.Output != "" {
				t.Errorf("%s shows an output that nothing checks, for %s", page.file, s.Code)
			}
		}
	}
	for _, s := range guideSubstitutions() {
		NewWithT(t).Expect(code).To(ContainElement(MatchRegexp(s.pattern)), "an unused substitution")
	}
}

func (p guidePage) read(t *testing.T) (steps []guideStep) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", "guide", p.file))
	must(t, err)
	pending := p.steps
	for _, example := range pageExamples(string(text)) {
		step := pageStep{starts: example.Code}
		if len(pending) > 0 && strings.HasPrefix(example.Code, pending[0].starts) {
			step, pending = pending[0], pending[1:]
		}
		steps = append(steps, guideStep{example, step, p.anyPrimary})
	}
	if len(pending) > 0 {
		t.Fatalf("%s no longer has %q", p.file, pending[0].starts)
	}
	return steps
}

// readOnlyCommand matches the commands that a reader would repeat while the status settles.
var readOnlyCommand = regexp.MustCompile(`^kubectl (get|logs|cnmsql (status|explain|metrics|\w+ list)) `)

// compareOutput does not stop the page, so one run reports all wrong outputs.
func (s guideStep) compareOutput(t *testing.T, r *pageRun) {
	t.Helper()
	if s.Output == "" || s.shows(r.output) {
		return
	}
	report := func(string, ...int) {
		t.Errorf("%s: the page shows\n%s\nbut the output is\n%s", s.Code, s.Output, r.output)
	}
	if !readOnlyCommand.MatchString(s.Code) {
		report("")
		return
	}
	NewGomega(report).Eventually(func() bool {
		err := r.run(t, r.substitute(s.Code))
		return (err != nil) == s.fails && s.shows(r.output)
	}, 20*time.Second, time.Second).Should(BeTrue())
}
