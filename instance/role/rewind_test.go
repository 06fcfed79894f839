package role_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func written(t *testing.T, numbers string) gtid.Set {
	t.Helper()
	s, err := gtid.Parse("aaaaaaaa-0000-4000-8000-000000000001:" + numbers)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// rewindable is a semi-sync Cluster whose primary is a, in generation 2.
func rewindable() *api.Cluster {
	c := &api.Cluster{}
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	c.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)}
	c.Status = api.ClusterStatus{
		InstanceNames: []string{"a", "b", "c"}, CurrentPrimary: "a", CurrentPrimaryGeneration: 2,
		Promotions: []api.Promotion{{Generation: 1, Instance: "b"}, {Generation: 2, Instance: "a"}},
	}
	return c
}

type (
	crashChange = func(*role.Crash, *api.Cluster)
	rewindCase  struct {
		change crashChange
		want   role.Recovery
	}
)

func runRewinds(t *testing.T, base crashChange, cases map[string]rewindCase) {
	t.Helper()
	for name, tc := range cases {
		crash := role.Crash{Instance: "a", Unclean: true, Cuts: true, Live: true, Acks: role.AckRecord{Generation: 2, Exempt: written(t, "1-10")}}
		cluster := rewindable()
		base(&crash, cluster)
		tc.change(&crash, cluster)
		crash = crash.WithCluster(cluster)
		got := role.DecideRewind(crash)
		if got.Recovery != tc.want || role.DecideRecovery(crash) != tc.want || got.Recovery != role.KeepTail && got.Why == "" {
			t.Errorf("%s: %+v, want %s", name, got, tc.want)
		}
		if got.Recovery == role.TruncateTail && crash.Keep.String() != cluster.Status.PromotionGTIDExecuted {
			t.Errorf("%s: keeps %s", name, crash.Keep)
		}
	}
}

func TestReplacedPrimaryIsRewoundOnlyWithProof(t *testing.T) {
	replacedTwice := func(_ *role.Crash, c *api.Cluster) {
		s := &c.Status
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PromotionGTIDExecuted = "c", 4, written(t, "1-20").String()
		s.Promotions = append(s.Promotions, api.Promotion{Generation: 3, Instance: "b", Lossless: true}, api.Promotion{Generation: 4, Instance: "c", Lossless: true})
	}
	unrecorded := func(lossless bool) crashChange {
		return func(_ *role.Crash, c *api.Cluster) {
			c.Status.Promotions, c.Status.PrimaryTransition = c.Status.Promotions[:3], &api.PrimaryTransition{To: "c", Generation: 4, Lossless: lossless}
		}
	}
	runRewinds(t, replacedTwice, map[string]rewindCase{
		"without loss":                  {func(*role.Crash, *api.Cluster) {}, role.TruncateTail},
		"known from a cache":            {func(r *role.Crash, _ *api.Cluster) { r.Live = false }, role.TruncateTail},
		"with failoverDelay":            {func(_ *role.Crash, c *api.Cluster) { c.Spec.FailoverDelay = 30 }, role.TruncateTail},
		"the operator is down":          {unrecorded(true), role.TruncateTail},
		"an older operator elected":     {unrecorded(false), role.KeepTail},
		"clean shutdown":                {func(r *role.Crash, _ *api.Cluster) { r.Unclean = false }, role.KeepTail},
		"no record":                     {func(r *role.Crash, _ *api.Cluster) { r.Acks = role.AckRecord{} }, role.KeepTail},
		"a record of another tenure":    {func(r *role.Crash, _ *api.Cluster) { r.Acks.Generation = 3 }, role.KeepTail},
		"a lapse before the record":     {func(r *role.Crash, _ *api.Cluster) { r.Acks.Exempt = written(t, "1-21") }, role.KeepTail},
		"the last start failed":         {func(r *role.Crash, _ *api.Cluster) { r.Refused = true }, role.KeepTail},
		"rewind is off":                 {func(_ *role.Crash, c *api.Cluster) { c.Spec.FailoverPolicy.Rewind = new(false) }, role.KeepTail},
		"rewind is unset":               {func(_ *role.Crash, c *api.Cluster) { c.Spec.FailoverPolicy = nil }, role.KeepTail},
		"semi-sync is off":              {func(_ *role.Crash, c *api.Cluster) { c.Spec.MySQL.SemiSync = nil }, role.KeepTail},
		"the first promotion was lossy": {func(_ *role.Crash, c *api.Cluster) { c.Status.Promotions[2].Lossless = false }, role.KeepTail},
		"the last promotion was lossy":  {func(_ *role.Crash, c *api.Cluster) { c.Status.Promotions[3].Lossless = false }, role.KeepTail},
		"its entry was trimmed":         {func(_ *role.Crash, c *api.Cluster) { c.Status.Promotions = c.Status.Promotions[2:] }, role.KeepTail},
		"the status was lost":           {func(_ *role.Crash, c *api.Cluster) { c.Status = api.ClusterStatus{} }, role.KeepTail},
		"an invalid promotion set":      {func(_ *role.Crash, c *api.Cluster) { c.Status.PromotionGTIDExecuted = "x" }, role.KeepTail},
		"no promotion set":              {func(_ *role.Crash, c *api.Cluster) { c.Status.PromotionGTIDExecuted = "" }, role.KeepTail},
		"a generation is missing": {func(_ *role.Crash, c *api.Cluster) {
			c.Status.Promotions[3].Generation, c.Status.CurrentPrimaryGeneration = 5, 5
		}, role.KeepTail},
		"being promoted": {func(_ *role.Crash, c *api.Cluster) {
			c.Status.PrimaryTransition = &api.PrimaryTransition{To: "a", Generation: 5}
		}, role.KeepTail},
	})
}

func TestCrashedPrimaryWaitsOnlyForAFailoverThatDoesNotNeedIt(t *testing.T) {
	after := func(waited time.Duration, changes ...func(*api.Cluster)) crashChange {
		return func(r *role.Crash, c *api.Cluster) {
			r.Waited = waited
			for _, change := range changes {
				change(c)
			}
		}
	}
	reason := func(reason string) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Status.Conditions = []metav1.Condition{{Type: api.ConditionReady, Reason: reason}}
		}
	}
	transition := func(to string, lossless bool) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Status.PrimaryTransition = &api.PrimaryTransition{To: to, Generation: 3, Lossless: lossless}
		}
	}
	delayed := func(c *api.Cluster) { c.Spec.FailoverDelay = 30 }
	blocked := func(c *api.Cluster) { c.Status.Phase = api.PhaseBlocked }
	runRewinds(t, after(0), map[string]rewindCase{
		"at first":                        {after(0), role.AwaitSuccessor},
		"the operator does not react":     {after(role.SuccessorWait), role.KeepTail},
		"partitioned":                     {func(r *role.Crash, _ *api.Cluster) { r.Live, r.Waited = false, time.Hour }, role.AwaitSuccessor},
		"the Cluster was never read":      {func(r *role.Crash, c *api.Cluster) { r.Live, c.Status = false, api.ClusterStatus{} }, role.AwaitSuccessor},
		"partitioned without a record":    {func(r *role.Crash, _ *api.Cluster) { r.Live, r.Acks = false, role.AckRecord{} }, role.KeepTail},
		"partitioned and alone":           {func(r *role.Crash, c *api.Cluster) { r.Live, c.Status.InstanceNames = false, []string{"a"} }, role.KeepTail},
		"within failoverDelay":            {after(0, delayed), role.KeepTail},
		"the lease has not expired":       {after(api.PrimaryLeaseTTL, delayed, reason(api.ReasonLeaseHeld)), role.AwaitSuccessor},
		"no election follows the lease":   {after(time.Minute, reason(api.ReasonLeaseHeld)), role.KeepTail},
		"an election is about to be held": {after(role.SuccessorWait, transition("", false)), role.AwaitSuccessor},
		"the successor has a backlog":     {after(time.Minute, delayed, transition("b", true)), role.AwaitSuccessor},
		"the successor never finishes":    {after(role.PromotionWait, transition("b", true)), role.KeepTail},
		"the successor may lack commits":  {after(0, transition("b", false)), role.KeepTail},
		"the failover is blocked":         {after(0, blocked), role.KeepTail},
		"the re-election is blocked":      {after(0, transition("b", true), blocked), role.KeepTail},
		"the election waits for ackers":   {after(0, reason(api.ReasonWitnessesAwaited)), role.KeepTail},
	})
}

func TestAckRecordCoversOnlyCommitsThatWaitedForInstances(t *testing.T) {
	type state = func(*protocol.MySQL, *api.Cluster)
	var (
		writable = func(*protocol.MySQL, *api.Cluster) {}
		closed   = func(m *protocol.MySQL, _ *api.Cluster) { m.ReadOnly, m.SuperReadOnly = true, true }
		lapsed   = func(m *protocol.MySQL, _ *api.Cluster) { m.SemiSync.SourceActive = false }
		toggled  = func(m *protocol.MySQL, _ *api.Cluster) { m.SemiSync.Lapses = 1 }
		external = func(m *protocol.MySQL, _ *api.Cluster) { m.SemiSync.Outsiders = []string{"cdc@host"} }
		replaced = func(_ *protocol.MySQL, c *api.Cluster) {
			c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "b", 3
		}
	)
	// The nth state has executed n transactions.
	numbers := []string{"1", "1-2", "1-3", "1-4"}
	for name, tc := range map[string]struct {
		states []state
		exempt string // empty for no record
	}{
		"before it becomes writable":    {[]state{closed, writable, writable}, "1"},
		"one read of a writable server": {[]state{writable}, ""},
		"two reads":                     {[]state{writable, writable, writable}, "1-2"},
		"replaced while running":        {[]state{closed, replaced}, "1"},
		"never the primary":             {[]state{replaced, replaced}, ""},
		"a lapse":                       {[]state{closed, lapsed}, ""},
		"a lapse has just ended":        {[]state{closed, lapsed, writable}, ""},
		"after a lapse":                 {[]state{closed, lapsed, writable, writable}, "1-4"},
		"a lapse between two reads":     {[]state{closed, toggled}, ""},
		"after that":                    {[]state{closed, toggled, toggled}, "1-3"},
		"an external acker":             {[]state{closed, external}, ""},
		"the source is disabled":        {[]state{closed, func(m *protocol.MySQL, _ *api.Cluster) { m.SemiSync.SourceEnabled = false }}, ""},
		"the server has a timeout":      {[]state{closed, func(m *protocol.MySQL, _ *api.Cluster) { m.SemiSync.TimeoutMillis = 60_000 }}, ""},
		"the spec has a timeout":        {[]state{closed, func(_ *protocol.MySQL, c *api.Cluster) { c.Spec.MySQL.SemiSync.TimeoutMillis = 60_000 }}, ""},
		"the spec disables semi-sync":   {[]state{closed, func(_ *protocol.MySQL, c *api.Cluster) { c.Spec.MySQL.SemiSync = nil }}, ""},
		"the only instance":             {[]state{closed, func(_ *protocol.MySQL, c *api.Cluster) { c.Status.InstanceNames = []string{"a"} }}, ""},
	} {
		var w role.AckWatch
		for n, change := range tc.states {
			c := rewindable()
			m := &protocol.MySQL{Executed: written(t, numbers[n]), SemiSync: protocol.SemiSync{SourceEnabled: true, SourceActive: true, TimeoutMillis: api.LongestSemiSyncTimeout}}
			change(m, c)
			w = w.Observe("a", m, c).Observe("a", nil, c)
		}
		want := role.AckRecord{}
		if tc.exempt != "" {
			want = role.AckRecord{Generation: 2, Exempt: written(t, tc.exempt)}
		}
		if !w.Record.Equal(want) {
			t.Errorf("%s: %+v, want %+v", name, w.Record, want)
		}
	}
}

func TestBlockedCommitsAreKilledOnlyBeforeAPossibleRewind(t *testing.T) {
	pending := func(kind role.Kind) *role.Transition { return &role.Transition{Kind: kind, Generation: 3} }
	for name, tc := range map[string]struct {
		change func(*role.Facts, *role.Intent, *api.Cluster)
		kills  bool
	}{
		"the operator releases commits": {func(f *role.Facts, _ *role.Intent, _ *api.Cluster) { f.LetGo = true }, false},
		"the lease is lost":             {func(f *role.Facts, _ *role.Intent, _ *api.Cluster) { f.Lease.InForce = false }, true},
		"replaced":                      {func(_ *role.Facts, i *role.Intent, _ *api.Cluster) { i.CurrentPrimary = "b" }, true},
		"fenced":                        {func(_ *role.Facts, i *role.Intent, _ *api.Cluster) { i.Fenced = true }, true},
		"stopped":                       {func(f *role.Facts, _ *role.Intent, _ *api.Cluster) { f.StepDownDue = true }, true},
		"a failover":                    {func(_ *role.Facts, i *role.Intent, _ *api.Cluster) { i.Transition = pending(role.Failover) }, true},
		"a switchover": {func(f *role.Facts, i *role.Intent, _ *api.Cluster) {
			f.StepDownDue, i.Transition = true, pending(role.Switchover)
		}, false},
		"rewind is off": {func(_ *role.Facts, i *role.Intent, c *api.Cluster) { i.Fenced, c.Spec.FailoverPolicy = true, nil }, false},
		"MariaDB":       {func(_ *role.Facts, i *role.Intent, c *api.Cluster) { i.Fenced, c.Spec.Flavor = true, api.FlavorMariaDB }, false},
		"a lapse": {func(_ *role.Facts, i *role.Intent, c *api.Cluster) {
			i.Fenced, c.Status.SemiSync = true, &api.SemiSyncStatus{Lapse: &api.SemiSyncLapse{Generation: 2}}
		}, false},
		"hibernated": {func(f *role.Facts, _ *role.Intent, c *api.Cluster) {
			f.StepDownDue, c.Status.Conditions = true, []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
		}, false},
	} {
		f := role.Facts{Instance: "a", Lease: role.LeaseFacts{Known: true, Mine: true, InForce: true}}
		i, c := role.Intent{Known: true, CurrentPrimary: "a", Generation: 2}, rewindable()
		tc.change(&f, &i, c)
		if got := role.DemoteKillsBlocked(f, i, c); got != tc.kills {
			t.Errorf("%s: kills %t", name, got)
		}
	}
}

func TestRewoundReplicaMayStillHaveThePrimarysClients(t *testing.T) {
	f := role.Facts{Instance: "a", MySQL: &protocol.MySQL{
		ServerUUID: "bbbbbbbb-0000-4000-8000-000000000001", Executed: written(t, "1-10"),
		Replication: &protocol.Replication{IORunning: true, SourceHost: "b.ns.svc"},
	}}
	for _, rewound := range []bool{false, true} {
		if got := role.MayMislead(f, role.Intent{CurrentPrimary: "b", Rewound: rewound}); got != rewound {
			t.Errorf("rewound %t: %t", rewound, got)
		}
	}
}

func TestAReplicaWithRewoundCommitsIsNotAttached(t *testing.T) {
	// Its receiver has reconnected to the rewound server, which is the primary again.
	reconnected := func(s *scenario) {
		const renamed = "cccccccc-0000-0000-0000-000000000003"
		r := s.f.MySQL.Replication
		r.IORunning, r.SourceUUID = false, renamed
		s.f.Peers = &role.Peers{Answers: []role.Peer{{Instance: "a", ServerUUID: renamed, Generation: 3, Executed: s.set(uuidA + ":1-98")}}}
	}
	recorded := func(s *scenario) {
		reconnected(s)
		s.i.RolledBack = role.RolledBack(&api.ClusterStatus{Rewinds: []api.RewindStatus{{GTIDSet: uuidA + ":99-101"}}})
	}
	errant := func(t *testing.T, s *scenario, d role.Decision) {
		if want := s.set(uuidA + ":99-100"); !d.Errant.Equal(want) {
			t.Errorf("it reports %s as errant, want %s", d.Errant, want)
		}
	}
	runCases(t, []ruleCase{
		{"the status records the rewind", healthyReplica, recorded, role.Wait, errant},
		{"only the primary reports it", healthyReplica, func(s *scenario) {
			reconnected(s)
			s.f.Peers.Answers[0].RolledBack = s.set(uuidA + ":99-101")
		}, role.Wait, errant},
		{"nor does it keep the rewound server read-only", promoted, func(s *scenario) {
			p := &s.f.Peers.Answers[0]
			p.SourceUUID, p.Received, s.i.RolledBack = uuidB, s.set(uuidA+":1-102"), new(s.set(uuidA+":101-102"))
		}, role.OpenWrites, nil},
		{"unless the user has replayed them", healthyReplica, func(s *scenario) {
			recorded(s)
			s.f.Peers.Answers[0].Executed = s.set(uuidA + ":1-101")
		}, role.StartReplica, nil},
	})
}
