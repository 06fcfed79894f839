package replicacluster

import (
	"testing"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestChannelsLagIsUsedOnlyWhereItIsPlausible(t *testing.T) {
	ahead, err := gtid.ParseAny("0-1-9")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		source     protocol.SourceState
		lag, delay time.Duration
		known      bool
	}{
		"nothing is missing":           {protocol.SourceState{}, 0, 0, true},
		"it is catching up":            {protocol.SourceState{Executed: ahead}, time.Minute, 0, true},
		"no lag, although it's behind": {protocol.SourceState{Executed: ahead}, 0, 0, false},
		"it is delayed":                {protocol.SourceState{Executed: ahead}, time.Minute, time.Hour, false},
		"a delayed archive":            {protocol.SourceState{Executed: ahead, Archive: true}, time.Minute, time.Hour, true},
	} {
		channel := &role.Channel{Receiving: true, Connected: true, Applying: true, Lag: &c.lag, Delay: c.delay}
		if got := channelLag(&role.SourceFacts{Channel: channel, Read: &role.SourceRead{State: c.source}}, gtid.Set{}); (got != nil) != c.known {
			t.Errorf("%s: %v", name, got)
		}
	}
}
