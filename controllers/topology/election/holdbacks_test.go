package election

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// afterNodeCrash is a Cluster of three with one acknowledgement. Its primary c-1 is unreachable, and the replica c-3 may
// have lost its relay log.
func afterNodeCrash(t *testing.T) *snapshot.Snapshot {
	t.Helper()
	uuid := func(n int32) string { return fmt.Sprintf("aaaaaaaa-0000-4000-8000-%012d", n) }
	executed, err := gtid.Parse(uuid(1) + ":1-10")
	if err != nil {
		t.Fatal(err)
	}
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}}
	c.Spec.Instances, c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 3, 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	c.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(1000))} // accepts a loss
	c.Default()
	c.Status = api.ClusterStatus{
		CurrentPrimary: "c-1", CurrentPrimaryServerUUID: uuid(1), PromotionGTIDExecuted: executed.String(),
		GTIDExecutedByInstance: map[string]string{}, SemiSync: &api.SemiSyncStatus{Effective: 1, Active: true},
	}
	s := &snapshot.Snapshot{Now: time.Unix(1e9, 0), Cluster: c, Fresh: true, Lease: snapshot.Lease{Known: true}}
	for n := int32(1); n <= 3; n++ {
		name := c.InstanceName(n)
		c.Status.InstanceNames, c.Status.GTIDExecutedByInstance[name] = append(c.Status.InstanceNames, name), executed.String()
		s.Instances = append(s.Instances, snapshot.Instance{Name: name, Ordinal: n, Asked: true, Pod: &snapshot.Pod{}, Report: &protocol.Report{
			Server: protocol.Server{State: protocol.ServerRunning},
			MySQL:  &protocol.MySQL{ServerUUID: uuid(n), Executed: executed, Replication: &protocol.Replication{}, RelayLogLost: n == 3},
		}})
	}
	s.Instances[0].Report = nil
	return s
}

func TestElectionWithALostRelayLog(t *testing.T) {
	type change = func(*snapshot.Snapshot)
	required := func(s *snapshot.Snapshot) { s.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired }
	powerLoss := func(s *snapshot.Snapshot) {
		for _, i := range s.Instances[1:] {
			i.Report.MySQL.RelayLogLost, i.Report.MySQL.Replication.HeartbeatAgeMillis = true, -1
		}
	}
	waited := func(d time.Duration) change {
		return func(s *snapshot.Snapshot) {
			s.Cluster.Status.LastElection = &api.Election{WaitingSince: new(metav1.NewMicroTime(s.Now.Add(-d)))}
		}
	}
	volumeGone := func(s *snapshot.Snapshot) { s.Instances[0].MissingVolumes = []string{"c-1"} }
	caughtUp := func(s *snapshot.Snapshot) { s.Instances[2].Report.MySQL.RelayLogLost = false }
	twoAcks := func(s *snapshot.Snapshot) { s.Cluster.Status.SemiSync.Effective = 2 }
	primaryRead := func(s *snapshot.Snapshot) {
		s.Instances[0].Report = &protocol.Report{
			Server: protocol.Server{State: protocol.ServerRunning},
			MySQL:  &protocol.MySQL{ServerUUID: s.Cluster.Status.CurrentPrimaryServerUUID, Executed: s.Instances[1].Report.MySQL.Executed},
		}
	}
	type outcome struct {
		winner, reason string
		wait           time.Duration
		risk           bool
	}
	blocked, safe, risky := outcome{reason: api.ReasonWitnessesMissing}, outcome{winner: "c-2"}, outcome{winner: "c-2", risk: true}
	waits := func(d time.Duration) outcome { return outcome{reason: api.ReasonWitnessesAwaited, wait: d} }
	for name, tc := range map[string]struct {
		given []change
		want  outcome
	}{
		"preferred waits for the primary":                     {nil, waits(snapshot.ReturnTimeout)},
		"then it reports a possible loss":                     {[]change{waited(snapshot.ReturnTimeout)}, risky},
		"it waits longer after a power loss":                  {[]change{powerLoss, waited(time.Minute)}, waits(OutageTimeout - time.Minute)},
		"that wait ends too":                                  {[]change{powerLoss, waited(OutageTimeout)}, risky},
		"a primary without its volume is not awaited":         {[]change{powerLoss, volumeGone}, risky},
		"required blocks":                                     {[]change{required}, blocked},
		"required blocks beyond the wait":                     {[]change{required, powerLoss, volumeGone, waited(OutageTimeout)}, blocked},
		"a replica that has caught up counts again":           {[]change{required, caughtUp}, safe},
		"the other of two ackers has every commit":            {[]change{required, twoAcks}, safe},
		"both of two ackers may have lost a commit":           {[]change{required, twoAcks, powerLoss}, blocked},
		"a primary that was read proves that nothing is lost": {[]change{required, powerLoss, primaryRead}, safe},
	} {
		t.Run(name, func(t *testing.T) {
			s := afterNodeCrash(t)
			for _, apply := range tc.given {
				apply(s)
			}
			e := Elect(plan.New(s).Stored())
			if got := (outcome{e.Winner, e.Reason, e.Recheck, e.Risk.UnreadAckers}); got != tc.want {
				t.Errorf("got %+v, want %+v: %s", got, tc.want, e.Verdict)
			}
		})
	}
}

func TestTargetThatRefusesIsNotPartitioned(t *testing.T) {
	for refused, want := range map[string]bool{"": true, "attempt": false} {
		s := afterNodeCrash(t)
		s.Lease.Unchanged, s.Instances[2].Report.Role.PromotionRefusedAttempt = time.Minute, refused
		s.Instances[2].Report.Role.Attempt = "attempt"
		s.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{
			Attempt: "attempt", Kind: api.TransitionFailover, From: "c-1", To: "c-3", Generation: 1, StartedAt: metav1.NewMicroTime(s.Now.Add(-time.Minute)),
		}
		if got := Partitioned(plan.New(s).Stored(), &s.Instances[2]); got != want {
			t.Errorf("refused attempt %q: partitioned is %t", refused, got)
		}
	}
}
