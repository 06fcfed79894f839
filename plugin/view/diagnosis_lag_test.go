package view

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// scene is the replica r, which is 45 s behind the primary p and has applied 10 of 100 transactions.
type scene struct {
	Readings
	cluster *api.Cluster
	channel *protocol.Replication
	sample  *activity.Sample
	upTo    func(int) gtid.Set
}

func newScene(t *testing.T, format string) *scene {
	s := &scene{cluster: &api.Cluster{}, upTo: func(n int) gtid.Set {
		set, err := gtid.ParseAny(fmt.Sprintf(format, n))
		if err != nil {
			t.Fatal(err)
		}
		return set
	}}
	s.cluster.Status = api.ClusterStatus{CurrentPrimary: "p", ReplicationLagByInstance: map[string]int64{"r": 40000}}
	s.channel = &protocol.Replication{IORunning: true, Connected: true, SQLRunning: true, Received: s.upTo(100)}
	s.sample = &activity.Sample{Sessions: []activity.Session{
		{ID: 1, Kind: activity.Applier, Seconds: 45}, {ID: 2, Kind: activity.Applier},
		{ID: 7, Kind: activity.Client}, {ID: 8, Kind: activity.Client}, {ID: 9, Kind: activity.Operator},
	}}
	s.Samples = map[string]*activity.Sample{"r": s.sample}
	s.Reports = map[string]*protocol.Report{
		"p": {MySQL: &protocol.MySQL{Executed: s.upTo(100)}},
		"r": {MySQL: &protocol.MySQL{Executed: s.upTo(10), Replication: s.channel}, Heartbeat: &protocol.Heartbeat{LagMillis: new(int64(45000))}},
	}
	return s
}

// waits lets each session wait for the next.
func (s *scene) waits(ids ...int64) {
	for n, blocker := range ids[1:] {
		s.sample.Waits = append(s.sample.Waits, activity.Wait{Waiter: ids[n], Blocker: blocker})
	}
}

func (s *scene) inGroup(received int) {
	s.Reports["r"] = &protocol.Report{MySQL: &protocol.MySQL{Executed: s.upTo(10), Group: &protocol.Group{State: api.MemberOnline, Received: s.upTo(received)}}}
}

const mysqlSet = "aaaaaaaa-0000-0000-0000-000000000001:1-%d"

func TestWhyAReplicaLags(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(*scene)
		cause    LagCause
		sessions bool
		blockers []int64
	}{
		"keeps up":               {func(s *scene) { *s.Reports["r"].Heartbeat.LagMillis, s.Samples = 900, nil }, "", false, nil},
		"hung":                   {func(s *scene) { s.Reports["r"].MySQL = nil }, "", false, nil},
		"diverged":               {func(s *scene) { s.cluster.Status.DivergedInstances = []string{"r"} }, "", false, nil},
		"applier error":          {func(s *scene) { s.channel.SQLRunning, s.channel.SQLErrno = false, 1062 }, ApplierFailed, false, nil},
		"full volume":            {func(s *scene) { s.Reports["r"].Volumes = []protocol.Volume{{Full: true}} }, VolumeNotWritable, false, nil},
		"applier stopped":        {func(s *scene) { s.channel.SQLRunning = false }, ApplierStopped, false, nil},
		"snapshot":               {func(s *scene) { s.channel.Paused = true }, Paused, false, nil},
		"disconnected":           {func(s *scene) { s.channel.Connected, s.channel.Received = false, s.upTo(10) }, Disconnected, false, nil},
		"delay":                  {func(s *scene) { s.channel.DelaySeconds = 44 }, Delayed, false, nil},
		"more than the delay":    {func(s *scene) { s.channel.DelaySeconds = 10; s.waits(1, 7) }, Locked, true, []int64{7}},
		"delay after a pause":    {func(s *scene) { s.channel.DelaySeconds = 10 }, Delayed, true, nil},
		"chain of locks":         {func(s *scene) { s.waits(2, 1, 7, 8) }, Locked, true, []int64{8}},
		"lock during a failover": {func(s *scene) { s.channel.Connected = false; s.waits(1, 7) }, Locked, true, []int64{7}},
		"lock without reports":   {func(s *scene) { s.Reports = nil; s.waits(1, 7) }, Locked, true, []int64{7}},
		"unnamed holder":         {func(s *scene) { s.waits(1, 0) }, Locked, true, nil},
		"backup lock":            {func(s *scene) { s.waits(1, 9) }, Paused, true, []int64{9}},
		"unrelated waits":        {func(s *scene) { s.waits(1, 2, 1); s.waits(7, 8) }, Overloaded, true, nil},
		"DDL":                    {func(s *scene) { s.sample.Sessions[0].Statement = "/* v2 */ alter table t force" }, DDL, true, nil},
		"large":                  {func(s *scene) { s.sample.Sessions[0].Transaction = &activity.Transaction{Seconds: 30} }, LargeTransaction, true, nil},
		"small":                  {func(s *scene) { s.sample.Sessions[0].Transaction = &activity.Transaction{RowsModified: 3} }, Overloaded, true, nil},
		"queued behind another": {func(s *scene) {
			s.sample.Sessions[0].Queued, s.sample.Sessions[0].Transaction = true, &activity.Transaction{Seconds: 30}
		}, Overloaded, true, nil},
		"slow receiver":       {func(s *scene) { s.channel.Received = s.upTo(12) }, SlowReceiver, true, nil},
		"no sessions":         {func(s *scene) { s.Samples = nil }, Unknown, true, nil},
		"incomplete sessions": {func(s *scene) { s.sample.Notes = []string{"timeout"} }, Unknown, true, nil},
		"clock skew":          {func(s *scene) { s.Reports["r"].MySQL.Executed = s.upTo(100) }, Unknown, true, nil},
		"busy member":         {func(s *scene) { s.inGroup(100); s.waits(2, 7) }, "", true, nil},
		"locked member":       {func(s *scene) { s.inGroup(11); s.waits(1, 7) }, Locked, true, []int64{7}},
		"overloaded member":   {func(s *scene) { s.inGroup(5000) }, Overloaded, true, nil},
		"delayed replica cluster": {func(s *scene) {
			s.cluster.Status.CurrentPrimary, s.cluster.Status.Replica = "r", &api.ReplicaStatus{State: api.ReplicaFollowing, LagSeconds: new(int64(3600))}
			s.cluster.Spec.Replica = &api.ReplicaConfiguration{MinApplyDelay: &metav1.Duration{Duration: time.Hour}}
		}, Delayed, false, nil},
	} {
		s, got := newScene(t, mysqlSet), Lag{}
		c.change(s)
		if l := s.Lag(s.cluster, "r"); l != nil {
			got = *l
		}
		if needs := s.NeedsSessions(s.cluster, "r"); got.Cause != c.cause || !slices.Equal(got.Blockers, c.blockers) || needs != c.sessions {
			t.Errorf("%s: %+v, needs sessions: %t", name, got, needs)
		}
	}
}

func TestMariaDBPositionsAreCountedByTheirDistance(t *testing.T) {
	s := newScene(t, "0-1-%d")
	s.cluster.Status.CurrentPrimaryServerUUID, s.channel.Received = "1", s.upTo(98)
	if e, _ := s.replica(s.cluster, "r"); e.unapplied != 88 || e.unreceived != 2 {
		t.Errorf("%d unapplied, %d unreceived", e.unapplied, e.unreceived)
	}
}

func TestOnlyACertainBlockerGetsAKillCommand(t *testing.T) {
	for _, probable := range []bool{false, true} {
		s := newScene(t, mysqlSet)
		s.sample.Waits = []activity.Wait{{Waiter: 1, Blocker: 7, Probable: probable}}
		if text := s.Lag(s.cluster, "r").Message; strings.Contains(text, "KILL 7") == probable {
			t.Errorf("probable %t: %s", probable, text)
		}
	}
}

func TestThePositionComesFromTheReports(t *testing.T) {
	s := newScene(t, mysqlSet)
	if behind, lag, known := s.Position(s.cluster, "r"); behind != 90 || *lag != 45000 || !known {
		t.Errorf("%d transactions and %d ms behind, known: %t", behind, *lag, known)
	}
	delete(s.Reports, "p")
	if _, _, known := s.Position(s.cluster, "r"); known {
		t.Error("known without the primary's report")
	}
}

func TestAFullServerIsAProblem(t *testing.T) {
	for used, want := range map[int64]int{39: 0, 40: 1} {
		s := newScene(t, mysqlSet)
		s.Counters = map[string]activity.Counters{"p": {Connections: used, MaxConnections: 40}}
		if got := s.Live("c1", "p").Problems; len(got) != want {
			t.Errorf("%d connections: %q", used, got)
		}
	}
}

func TestAStatementThatHasChangedNoRowIsNamed(t *testing.T) {
	for _, transaction := range []*activity.Transaction{nil, {Seconds: 30}} {
		s := newScene(t, mysqlSet)
		s.sample.Sessions[0].Statement, s.sample.Sessions[0].Transaction = "insert into s values (sleep(130))", transaction
		s.sample.Tables = map[int64][]activity.UsedTable{1: {{Table: activity.Table{Database: "app", Name: "s"}}}}
		if text := s.Lag(s.cluster, "r").Message; !strings.Contains(text, "insert into s") || !strings.Contains(text, "on app.s") {
			t.Errorf("with the transaction %+v: got %q, want the statement and its table", transaction, text)
		}
	}
}
