package main

import (
	"fmt"
	"regexp"
	"strings"
)

type action string

const (
	actionStart       action = "start"
	actionRun         action = "run"
	actionOutput      action = "output"
	actionBuildOutput action = "build-output"
	actionPass        action = "pass"
	actionFail        action = "fail"
	actionSkip        action = "skip"
)

// event is a line of go test -json.
type event struct {
	subject
	Action      action
	Output      string
	Elapsed     float64
	FailedBuild string
}

func (e event) slow() bool { return e.Elapsed >= 1 }

// packageRun turns the events of one package into records.
type packageRun struct {
	running    map[string][]string // the output of each test that has not ended
	output     []string            // the output outside of tests
	anyFailed  bool
	mainFailed bool
}

// handle returns what to record and what to print.
func (p *packageRun) handle(e event) ([]record, string) {
	switch e.Action {
	case actionBuildOutput:
		return nil, e.Output
	case actionRun:
		p.running[e.Test] = nil
	case actionOutput:
		if lines, ok := p.running[e.Test]; ok {
			p.running[e.Test] = append(lines, e.Output)
			break
		}
		p.output = append(p.output, e.Output)
		// If a test failed too, only this line shows that a check in TestMain failed.
		p.mainFailed = p.mainFailed || e.Test == "" && strings.HasPrefix(e.Output, "--- FAIL")
	case actionPass, actionFail, actionSkip:
		if e.Test == "" {
			return p.end(e)
		}
		return p.endTest(e)
	default:
	}
	return nil, ""
}

func (p *packageRun) endTest(e event) (_ []record, text string) {
	r, log := record{subject: e.subject, Seconds: e.Elapsed}, strings.Join(p.running[e.Test], "")
	delete(p.running, e.Test)
	switch e.Action {
	case actionFail:
		r.Outcome, p.anyFailed, text = failed, true, verdictFirst(log)
	case actionSkip:
		r.Outcome, r.Reason = skipped, skipReason(log)
	default:
		r.Outcome = passed
		if e.slow() {
			text = fmt.Sprintf("--- PASS: %s (%.0fs)", e.Test, e.Elapsed)
		}
	}
	return []record{r}, text
}

func (p *packageRun) end(e event) (records []record, text string) {
	r := record{subject: e.subject, Outcome: passed, Seconds: e.Elapsed}
	if e.Action != actionFail {
		return []record{r}, fmt.Sprintf("ok  %s (%.0fs)", e.Package, e.Elapsed)
	}
	for test, lines := range p.running {
		records = append(records, record{subject: subject{e.Package, test}, Outcome: failed, Reason: "did not finish (timeout or crash)"})
		text += strings.Join(lines, "")
	}
	r.Outcome = failed
	switch {
	case e.FailedBuild != "":
		r.Reason = "does not build"
	case p.mainFailed || !p.anyFailed && len(p.running) == 0:
		r.Reason = "failed outside its tests, such as in TestMain"
	}
	return append(records, r), text + strings.Join(p.output, "")
}

var (
	failLine      = regexp.MustCompile(`(?m)^ *--- FAIL: .*\n`)
	progressLines = regexp.MustCompile(`(?m)^=== (RUN|PAUSE|CONT|NAME) .*\n`)
)

// verdictFirst orders a failed test's log as go test does without -v. .ci/layers repeats the lines after the verdict,
// which must be the test's messages.
func verdictFirst(log string) string {
	verdict := failLine.FindString(log)
	return verdict + progressLines.ReplaceAllString(strings.Replace(log, verdict, "", 1), "")
}

var lastMessage = regexp.MustCompile(`(?s).*\n +\S+\.go:\d+: (.*\S)\s+--- SKIP`)

func skipReason(log string) string {
	if m := lastMessage.FindStringSubmatch(log); m != nil {
		return strings.Join(strings.Fields(m[1]), " ")
	}
	return "no reason given"
}
