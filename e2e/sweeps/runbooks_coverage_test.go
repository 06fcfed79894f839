package sweeps

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// The entries of troubleshooting.md that no sweep case has as its runbook.
var (
	// runbooksRunBy names the function of this package, or of suite, that runs the remedy.
	runbooksRunBy = map[string]string{
		"An instance is not Ready":        "correctedStepByStep",
		"CnmsqlArchiveBacklogFillsVolume": "storeOutage",
		"CnmsqlBackupNotVerified":         "backupPage",
		"CnmsqlCatalogUpdateStopped":      "TestCatalogUpdateStopsAtABadImage",
		"CnmsqlCommitsUnacknowledged":     "runbookSemiSyncTimedOut",
		"CnmsqlOperatorAbsent":            "TestOperatorRestartDuringOperations",
		"CnmsqlRolloutBlocked":            "rolloutOfBadInput",
		"CnmsqlRolloutHalted":             "rolloutOfAValueThatFailsAtStart",
		"CnmsqlServerDown":                "runbookFailedOver",
	}
	// runbooksThatRefer have no remedy but that of the entry to which they link.
	runbooksThatRefer = map[string]string{
		"CnmsqlClusterNotReady":   "An instance is not Ready",
		"CnmsqlCommitsWait":       "Writes hang",
		"CnmsqlFailoverBlocked":   "No primary",
		"CnmsqlInstanceDiverged":  "A replica is broken or diverged",
		"CnmsqlNoWritablePrimary": "No primary",
		"CnmsqlReplicaBehind":     "A replica lags",
	}
	// runbooksNotStaged gives the reason.
	runbooksNotStaged = map[string]string{
		"CnmsqlArchiveBehind":        "the lab has no more CPU or bandwidth to give",
		"CnmsqlArchiveForked":        "aDeadBranchIsNeitherRecoveredNorElected has the incident, but the reader's shell has no mysqlbinlog",
		"CnmsqlServerMetricsMissing": "the manager kills a blocked scrape, so this needs a server that answers while KILL has no effect",
		"The primary pauses":         "the lab has no more CPU to give, and a partition ends in a failover",
		"CnmsqlServerRestarts":       "at its memory limit a container may thrash instead of being OOM-killed, which also stalls other tests",
	}
)

const goStringLiteral = `"(?:[^"\\]|\\.)*"`

func runbookSuiteSource(t *testing.T) string {
	t.Helper()
	files, err := filepath.Glob("*_test.go")
	must(t, err)
	suite, err := filepath.Glob(filepath.Join("..", "suite", "*_test.go"))
	must(t, err)
	var all strings.Builder
	for _, file := range append(files, suite...) {
		text, err := os.ReadFile(file)
		must(t, err)
		all.Write(text)
	}
	return all.String()
}

// stagedRunbooks returns the values of mistake.runbook that are literals or constants.
func stagedRunbooks(source string) (headings []string) {
	for _, field := range regexp.MustCompile(`\brunbook(?::\s+| = (?:\w+, )*)(`+goStringLiteral+`|\w+)`).FindAllStringSubmatch(source, -1) {
		value := field[1]
		if !strings.HasPrefix(value, `"`) {
			if constant := regexp.MustCompile(value + `\s+= (` + goStringLiteral + `)`).FindStringSubmatch(source); constant != nil {
				value = constant[1]
			}
		}
		if heading, err := strconv.Unquote(value); err == nil {
			headings = append(headings, heading)
		}
	}
	return headings
}

// This test and the next need no lab, so a page that outgrows its cases fails in make test.
func TestEveryRunbookIsAccountedFor(t *testing.T) {
	entries, source, accounted := troubleshootingEntries(t), runbookSuiteSource(t), map[string]bool{}
	for _, heading := range stagedRunbooks(source) {
		accounted[heading] = true
	}
	for heading, function := range runbooksRunBy {
		if accounted[heading] = true; !strings.Contains(source, "\nfunc "+function+"(") {
			t.Errorf("%q is run by %s, which does not exist", heading, function)
		}
	}
	for heading, target := range runbooksThatRefer {
		link := "(#" + strings.ToLower(strings.ReplaceAll(target, " ", "-")) + ")"
		if accounted[heading] = true; !strings.Contains(entries[heading], link) {
			t.Errorf("%q no longer links to %q", heading, target)
		}
	}
	for heading, reason := range runbooksNotStaged {
		if accounted[heading] {
			t.Errorf("%q has a test; remove it from runbooksNotStaged", heading)
		}
		accounted[heading] = true
		t.Logf("%s is not staged: %s", heading, reason)
	}
	for heading := range accounted {
		if entries[heading] == "" {
			t.Errorf("troubleshooting.md has no entry %q", heading)
		}
	}
	for heading, text := range entries {
		if strings.TrimSpace(text) != "" && !accounted[heading] {
			t.Errorf("no test runs the remedy of %q; add a sweep case with that runbook", heading)
		}
	}
}

func TestQuotedRemediesAreOnThePage(t *testing.T) {
	call := regexp.MustCompile(`\b(advised|advisedBlock)\(t, "([^"]+)", (` + goStringLiteral + `)\)`)
	calls := call.FindAllStringSubmatch(runbookSuiteSource(t), -1)
	if len(calls) == 0 {
		t.Fatal("no case quotes the page")
	}
	for _, c := range calls {
		text, err := strconv.Unquote(c[3])
		must(t, err)
		if c[1] == "advised" {
			advised(t, c[2], text)
		} else {
			advisedBlock(t, c[2], text)
		}
	}
}
