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
}

// guideStep is a command or manifest of the guide, with what is expected of it.
type guideStep struct {
	pageExample
	pageStep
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
				r.step(t, s.pageStep, s.code)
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
			code = append(code, s.code)
			if s.notRun != "" && s.output != "" {
				t.Errorf("%s shows an output that nothing checks, for %s", page.file, s.code)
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
		step := pageStep{starts: example.code}
		if len(pending) > 0 && strings.HasPrefix(example.code, pending[0].starts) {
			step, pending = pending[0], pending[1:]
		}
		steps = append(steps, guideStep{example, step})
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
	if s.output == "" || outputMatches(s.output, r.output) {
		return
	}
	report := func(string, ...int) {
		t.Errorf("%s: the page shows\n%s\nbut the output is\n%s", s.code, s.output, r.output)
	}
	if !readOnlyCommand.MatchString(s.code) {
		report("")
		return
	}
	NewGomega(report).Eventually(func() bool {
		err := r.run(t, r.substitute(s.code))
		return (err != nil) == s.fails && outputMatches(s.output, r.output)
	}, 20*time.Second, time.Second).Should(BeTrue())
}

// varyingWord is a word with a digit, such as an instance, a time or a GTID, or a size with its unit.
var varyingWord = regexp.MustCompile(`[\w.:+-]*\d[\w.:+-]*( ([KMGT]i)?B\b)?`)

// outputMatches compares a whole output with the one shown, apart from white space and varying words. "…" in the one
// shown stands for any text.
func outputMatches(shown, got string) bool {
	normalize := func(text string) string {
		return varyingWord.ReplaceAllString(strings.Join(strings.Fields(text), " "), "0")
	}
	parts := strings.Split(shown, "…")
	for n, part := range parts {
		parts[n] = regexp.QuoteMeta(normalize(part))
	}
	pattern := regexp.MustCompile("^" + strings.Join(parts, ".*") + "$")
	return pattern.MatchString(normalize(got)) || pattern.MatchString(normalize(warningsFirst(got)))
}

var warningLine = regexp.MustCompile(`(?m)^Warning: .*\n`)

// warningsFirst returns an output in the order of a terminal. A page's run collects standard error last.
func warningsFirst(output string) string {
	return strings.Join(warningLine.FindAllString(output, -1), "") + warningLine.ReplaceAllString(output, "")
}

func TestAGuideOutputMayElideAWarningButNotOmitIt(t *testing.T) {
	const got = "upgrade requested\nWarning: the next apply undoes this\n"
	g := NewWithT(t)
	g.Expect(outputMatches("…\nupgrade requested", got)).To(BeTrue())
	g.Expect(outputMatches("upgrade requested", got)).To(BeFalse())
}

func TestGuideOutputsVaryOnlyInNumbersAndElisions(t *testing.T) {
	const got = "shop-2  is ready after 1m3s\nsize: 1.5 MiB\ndone\n"
	for shown, want := range map[string]bool{
		"shop-1 is ready after 4s\nsize: 900 KiB\ndone": true,
		"shop-1 is ready …\ndone":                       true,
		"…\ndone":                                       true,
		"shop-1 is not ready …":                         false,
		"shop-1 is ready after 4s\ndone":                false,
		"shop-1 is ready after 4s":                      false,
		"done":                                          false,
		"… done … ready …":                              false,
	} {
		NewWithT(t).Expect(outputMatches(shown, got)).To(Equal(want), shown)
	}
}
