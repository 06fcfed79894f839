package mysql

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/gtid"
)

func FuzzOwnedGTIDsAreASet(f *testing.F) {
	f.Add("11111111-0000-0000-0000-000000000000:5#12:6#13")
	f.Fuzz(func(t *testing.T, text string) {
		set, err := parseOwned(text)
		if err != nil {
			return
		}
		if again, err := gtid.Parse(set.String()); err != nil || !again.Equal(set) {
			t.Fatalf("got %s, then %s and %v", set, again, err)
		}
	})
}
