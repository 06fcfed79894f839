package proxy

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

func TestAKillBecomesSoftUnlessItSaysOtherwise(t *testing.T) {
	for text, want := range map[string]string{
		"KILL 7":                  "KILL SOFT  7",
		"/* pool */ kill query 7": "/* pool */ kill SOFT  query 7",
		"KILL(7)":                 "KILL SOFT (7)",
		"KILL CONNECTION @id":     "KILL SOFT  CONNECTION @id",
		"KILL HARD 7":             "KILL HARD 7",
		"KILL SOFT QUERY 7":       "KILL SOFT QUERY 7",
		"SELECT 'KILL 7'; KILL 7": "SELECT 'KILL 7'; KILL 7",
	} {
		if got := softenKill(sqltoken.Mode{MariaDBComments: true}, text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
