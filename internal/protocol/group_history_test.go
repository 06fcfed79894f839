package protocol_test

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestGroupHistoriesShareWhatEveryDifferingRecoveryKept(t *testing.T) {
	upTo := func(n int64) string { return fmt.Sprintf("aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1-%d", n) }
	// Recovery n is at second n, and restarts from n*10 transactions.
	history := func(first, last int64) (h protocol.GroupHistory) {
		for n := first; n <= last; n++ {
			h.Recoveries = append(h.Recoveries, api.GroupRecovery{Time: metav1.Unix(n, 0), GTIDSet: upTo(n * 10)})
		}
		return h
	}
	held, err := gtid.Parse(upTo(1000))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		older, newer protocol.GroupHistory
		shared       string
	}{
		"equal":                      {history(1, 2), history(1, 2), upTo(1000)},
		"two recoveries were missed": {history(1, 1), history(1, 3), upTo(20)},
		"each has its own":           {history(1, 1), history(2, 2), upTo(10)},
		"the oldest was dropped":     {history(1, 16), history(2, 17), upTo(170)},
		"an unreadable set":          {protocol.GroupHistory{}, protocol.GroupHistory{Recoveries: []api.GroupRecovery{{GTIDSet: "?"}}}, ""},
	} {
		if a, b := c.older.Shared(c.newer, held).String(), c.newer.Shared(c.older, held).String(); a != c.shared || b != c.shared {
			t.Errorf("%s: %q and %q, want %q", name, a, b, c.shared)
		}
		if c.older.Supersedes(c.newer) || c.newer.Supersedes(c.older) == (name == "equal") || c.newer.Equal(c.older) != (name == "equal") {
			t.Errorf("%s: wrong order", name)
		}
	}
}
