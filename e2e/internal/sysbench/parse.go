package sysbench

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Result is the summary of a run.
type Result struct {
	// Commits is the number of committed transactions, and Rate their number a second.
	Commits int
	Rate    float64
	// P95 is the 95th percentile of a transaction's latency.
	P95 time.Duration
}

var (
	transactionsLine = regexp.MustCompile(`transactions:\s+(\d+)\s+\((\d+\.\d+) per sec`)
	percentileLine   = regexp.MustCompile(`95th percentile:\s+(\d+\.\d+)`)
	reportLine       = regexp.MustCompile(`^\[ \d+s \] thds: \d+ tps: (\d+\.\d+)`)
)

func parseResult(out string) (Result, error) {
	transactions, percentile := transactionsLine.FindStringSubmatch(out), percentileLine.FindStringSubmatch(out)
	if transactions == nil || percentile == nil {
		return Result{}, fmt.Errorf("sysbench printed no summary: %s", failure(out))
	}
	r := Result{
		Commits: int(number(transactions[1])), Rate: number(transactions[2]),
		P95: time.Duration(number(percentile[1]) * float64(time.Millisecond)),
	}
	if r.Commits == 0 {
		return Result{}, ErrNoCommits
	}
	return r, nil
}

// parseReport returns the transactions a second of an intermediate report.
func parseReport(line string) (rate float64, ok bool) {
	m := reportLine.FindStringSubmatch(line)
	if m == nil {
		return 0, false
	}
	return number(m[1]), true
}

// number parses digits that a pattern has matched.
func number(digits string) float64 {
	n, _ := strconv.ParseFloat(digits, 64)
	return n
}

// failure is the first fatal error with a server's error number, else the first fatal error, else the last line.
func failure(out string) string {
	fatal, last := "", "no output"
	for line := range strings.Lines(out) {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(line, "FATAL: ") && strings.Contains(line, "error "):
			return line
		case strings.HasPrefix(line, "FATAL: ") && fatal == "":
			fatal = line
		case line != "":
			last = line
		}
	}
	if fatal != "" {
		return fatal
	}
	return last
}
