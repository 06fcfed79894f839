package role_test

import (
	"testing"

	"cnmsql.co/operator/instance/role"
)

func TestACrashedPrimaryTruncatesOnlyAfterLosslessPromotions(t *testing.T) {
	unreplaced := func(c *role.Crash) { c.CurrentPrimary, c.Generation, c.Tenures = "a", 2, c.Tenures[:2] }
	for name, tc := range map[string]struct {
		change func(*role.Crash)
		want   role.Recovery
	}{
		"replaced twice without loss":  {func(*role.Crash) {}, role.TruncateTail},
		"replaced, with failoverDelay": {func(c *role.Crash) { c.FailoverDelayed = true }, role.TruncateTail},
		"clean shutdown":               {func(c *role.Crash) { c.Unclean = false }, role.KeepTail},
		"crashed as a replica":         {func(c *role.Crash) { c.Replica = true }, role.KeepTail},
		"recovery refused":             {func(c *role.Crash) { c.Refused = true }, role.KeepTail},
		"a commit was cancelled":       {func(c *role.Crash) { c.Lapsed = true }, role.KeepTail},
		"rewind is off":                {func(c *role.Crash) { c.RewindOff = true }, role.KeepTail},
		"asynchronous":                 {func(c *role.Crash) { c.SemiSync = false }, role.KeepTail},
		"being promoted":               {func(c *role.Crash) { c.Target = "a" }, role.KeepTail},
		"first successor lost commits": {func(c *role.Crash) { c.Tenures[2].Lossless = false }, role.KeepTail},
		"last successor lost commits":  {func(c *role.Crash) { c.Tenures[3].Lossless = false }, role.KeepTail},
		"a generation is missing":      {func(c *role.Crash) { c.Tenures[3].Generation, c.Generation = 5, 5 }, role.KeepTail},
		"own entry pruned":             {func(c *role.Crash) { c.Tenures = c.Tenures[2:] }, role.KeepTail},
		"unknown Cluster":              {func(c *role.Crash) { *c = role.Crash{Instance: "a", Unclean: true} }, role.AwaitSuccessor},
		"promotion not recorded":       {func(c *role.Crash) { c.Generation++ }, role.AwaitSuccessor},
		"promotion never recorded":     {func(c *role.Crash) { c.Generation, c.Waited = 5, role.SuccessorWait }, role.KeepTail},
		"promoted again, not recorded": {func(c *role.Crash) { c.CurrentPrimary, c.Generation = "a", 5 }, role.AwaitSuccessor},
		"still the primary":            {unreplaced, role.AwaitSuccessor},
		"still the primary after 5 s":  {func(c *role.Crash) { unreplaced(c); c.Waited = role.SuccessorWait }, role.KeepTail},
		"the only instance":            {func(c *role.Crash) { unreplaced(c); c.Alone = true }, role.KeepTail},
		"failover is delayed":          {func(c *role.Crash) { unreplaced(c); c.FailoverDelayed = true }, role.KeepTail},
	} {
		c := role.Crash{
			Instance: "a", Unclean: true, SemiSync: true, CurrentPrimary: "c", Generation: 4,
			Tenures: []role.Tenure{
				{Generation: 1, Instance: "a"},
				{Generation: 2, Instance: "a"},
				{Generation: 3, Instance: "b", Lossless: true},
				{Generation: 4, Instance: "c", Lossless: true},
			},
		}
		tc.change(&c)
		if got := role.DecideRecovery(c); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestAReplicaAppliesAReplayedRelayLogBeforeItStartsTheReceiver(t *testing.T) {
	replaying := func(s *scenario) {
		newPrimary(s)
		r := s.f.MySQL.Replication
		r.SourceHost, r.Received, r.SQLRunning, r.Replaying = "c.ns.svc", s.set(uuidA+":50-105"), true, true
	}
	runCases(t, []ruleCase{
		{"it waits", healthyReplica, replaying, role.Wait, nil},
		{"but not for acknowledgements of its own", healthyReplica, func(s *scenario) {
			replaying(s)
			s.f.MySQL.SemiSync.SourceEnabled = true
		}, role.ReplicaSemiSync, nil},
		{"then it starts the receiver", healthyReplica, func(s *scenario) {
			replaying(s)
			r := s.f.MySQL.Replication
			s.f.MySQL.Executed, r.Replaying = s.f.MySQL.Held(), false
		}, role.StartReplica, nil},
	})
}
