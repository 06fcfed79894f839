package group_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The group was recovered from its first five transactions, and has reused the GTIDs up to 20. The status is lost.
func TestOnlyAVolumeThatSharesTheGroupsHistoryJoins(t *testing.T) {
	const source = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"
	const (
		before = `{"format":1}` + "\n"
		// after must stay readable.
		after = `{"format":1,"recoveries":[{"time":"2030-01-02T03:04:05Z","gtidSet":"` + source + `:1-5"}]}` + "\n"
	)
	recoveries := []api.GroupRecovery{{Time: metav1.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC), GTIDSet: source + ":1-5"}}
	for name, c := range map[string]struct {
		file, held string
		excluded   bool
		want       string
	}{
		"it has given-up transactions":       {file: before, held: ":1-10", want: before},
		"it has only what was kept":          {file: before, held: ":1-5", want: after},
		"it is from after the recovery":      {file: after, held: ":1-10", want: after},
		"its record is damaged":              {file: `{"form`, held: ":1-10", want: `{"form`},
		"an older manager wrote no record":   {held: ":1-10", want: after},
		"it has no record, and was excluded": {held: ":1-10", excluded: true, want: before},
	} {
		run(t, func(p *pod) {
			path := filepath.Join(p.dir, "group-history.json")
			if c.file != "" {
				if err := os.WriteFile(path, []byte(c.file), 0o600); err != nil {
					p.t.Fatal(err)
				}
			}
			p.server.Executed, _ = gtid.Parse(source + c.held)
			p.peerExecuted, _ = gtid.Parse(source + ":1-20")
			p.peerHistory = &protocol.GroupHistory{Recoveries: recoveries}
			if g := p.cluster.Status.GroupReplication; c.excluded {
				g.Recoveries, g.Excluded = recoveries, []api.ExcludedMember{{Instance: me, GTIDSet: source + ":1-5"}}
			}
			p.start()
			if c.want == after {
				p.awaitCalls(time.Second, "leave", join, "admit")
			} else {
				p.await(time.Minute, "deciding", func() bool { return p.publishes > 20 })
				p.awaitCalls(0, "leave")
			}
			if got, _ := os.ReadFile(path); string(got) != c.want {
				p.t.Errorf("%s: the volume records %q", name, got)
			}
		})
	}
}
