// Package tier marks the tests that make test leaves to CI. It is for tests only.
package tier

import (
	"os"
	"testing"
)

// fastVariable is 1 in make test, unless that is given SLOW=1.
const fastVariable = "CNMSQL_TEST_FAST"

// Slow skips a test in make test. Every other way to run the test, such as go test or CI, still runs it.
func Slow(t testing.TB) {
	t.Helper()
	if os.Getenv(fastVariable) == "1" { //nolint:forbidigo // a variable of make test
		t.Skip("runs with make test SLOW=1")
	}
}
