package mycnf_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/testing/tier"
)

// crash is a way to kill a server.
type crash string

const (
	serverKilled    crash = "mysqld killed"
	containerKilled crash = "container killed"
	powerLost       crash = "power lost"
)

// trial is a combination of settings, which override the option file.
type trial struct {
	crash   crash
	options []string
	// applies is true if the applier runs during the trial. Otherwise the transactions are only in the relay log.
	applies bool
}

// String names a trial, so that -run finds it.
func (tr trial) String() string {
	how := "in the relay log"
	if tr.applies {
		how = "being applied"
	}
	return fmt.Sprintf("%s, %s, %s", tr.crash, how, cmp.Or(strings.Join(tr.options, " "), "as rendered"))
}

// outcome is the state of a server after a crash.
type outcome struct {
	// acked counts the transactions that the replica acknowledged. lost counts those that the crashed server has
	// neither executed nor in its relay log.
	acked, lost uint64
	// rows counts the commits that clients saw succeed. missing counts those that are absent once the relay log is
	// applied.
	rows, missing int
	// trouble is the applier's error, if any.
	trouble string
}

// This crashes a replica that has acknowledged transactions only in its relay log, and removes the source. The two
// trials that deviate from the rendered settings show that the test would detect a loss.
func TestAcknowledgedTransactionsSurviveReplicaCrash(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPair(t, func(p *pair) *realServer { return p.replica })
	for _, c := range []struct {
		trial
		loses bool
	}{
		{trial{crash: serverKilled}, false},
		{trial{crash: powerLost}, false},
		{trial{crash: powerLost, applies: true}, false},
		// With replicate_same_server_id on, the server would not even restart with this option.
		{trial{crash: serverKilled, options: []string{"relay_log_recovery=ON", "replicate_same_server_id=OFF"}}, true},
		{trial{crash: powerLost, options: []string{"sync_relay_log=10000"}}, true},
	} {
		got := p.crashReplica(t, c.trial)
		t.Logf("%s: %+v", c.trial, got)
		switch {
		case got.acked == 0 || got.rows == 0:
			t.Errorf("%s: nothing was acknowledged, so this shows nothing", c.trial)
		case c.loses && (got.lost == 0 || got.missing == 0):
			t.Errorf("%s: nothing is lost: %+v", c.trial, got)
		case !c.loses && (got.lost > 0 || got.missing > 0 || got.trouble != ""):
			t.Errorf("%s: %+v", c.trial, got)
		}
	}
}
