package mysqltest

import (
	"os"
	"testing"
)

// Extended skips a slow test unless CNMSQL_TEST_ALL is 1, as it is in make slice.
func Extended(t testing.TB) {
	t.Helper()
	if os.Getenv("CNMSQL_TEST_ALL") != "1" {
		t.Skip("runs in make slice: CNMSQL_TEST_ALL is not 1")
	}
}
