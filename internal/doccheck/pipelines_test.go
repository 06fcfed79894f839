package doccheck

import (
	"regexp"
	"strings"
	"testing"
)

// A pipeline has the exit status of its last program, and these programs succeed on empty input. The e2e suite cannot
// notice that, because it sets pipefail and readers do not.
func TestNoCommandHidesAFailureInAPipeline(t *testing.T) {
	acceptsNothing := regexp.MustCompile(`\S \| (mysql|mariadb|kubectl cnmsql mysql|base64|zstd|gzip|gunzip|tar|tee) `)
	for _, page := range glob(t, "../README.md", "*.md", "guide/*.md", "topics/*.md", "reference/*.md") {
		for n, line := range strings.Split(read(t, page), "\n") {
			isTableRow, isEndlessLoop := strings.HasPrefix(line, "|"), strings.Contains(line, "while sleep")
			if acceptsNothing.MatchString(line) && !isTableRow && !isEndlessLoop && !strings.Contains(line, "pipefail") {
				t.Errorf("%s:%d succeeds if the first program fails; use a file and &&, or pipefail:\n%s", page, n+1, line)
			}
		}
	}
}
