package role

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// revokedReplica is c-2, which has stopped its receiver for the revocation of c-1.
func revokedReplica() (Facts, Intent) {
	f := Facts{
		Instance: "c-2", ServerRunning: true, SemiSync: true, Lease: LeaseFacts{Known: true, Holder: "c-1/a", Version: "7"},
		MySQL: &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: &protocol.Replication{SourceHost: "c-1.ns.svc", SQLRunning: true}},
	}
	t := &Transition{Attempt: "a", Kind: Failover, From: "c-1", Generation: 2, Revocation: api.Revocation{ID: "r"}}
	return f, Intent{Known: true, CurrentPrimary: "c-1", Generation: 1, Transition: t, AckCount: 1}
}

func TestReplicaInARevocation(t *testing.T) {
	elected := func(i *Intent) { i.Transition.To, i.Transition.Revocation.LeaseVersion = "c-2", "7" }
	for _, tc := range []struct {
		name              string
		change            func(*Facts, *Intent)
		step              StepKind
		confirms, refuses bool
		version           string
	}{
		{name: "its receiver is stopped", change: func(*Facts, *Intent) {}, step: Wait, confirms: true},
		{name: "its receiver runs", change: func(f *Facts, _ *Intent) { f.MySQL.Replication.IORunning = true }, step: StopReceiver},
		{name: "its server is down", change: func(f *Facts, _ *Intent) { f.ServerRunning, f.MySQL = false, nil }, step: Wait},
		{name: "its server has restarted", change: func(f *Facts, _ *Intent) { f.MySQL.Replication.SQLRunning = false }, step: Wait, confirms: true},
		{name: "its password has changed", change: func(f *Facts, _ *Intent) { f.StaleLogin = true }, step: Wait, confirms: true},
		{name: "it was just cloned", change: func(f *Facts, _ *Intent) { f.MySQL.Replication = nil }, step: Wait, confirms: true},
		{name: "the revocation is abandoned", change: func(_ *Facts, i *Intent) { i.Transition = nil }, step: AskPeers},
		{name: "it is elected", change: func(_ *Facts, i *Intent) { elected(i) }, step: AcquireLease, confirms: true, version: "7"},
		{name: "it is elected without a takeover", change: func(_ *Facts, i *Intent) { i.Transition.To = "c-2" }, step: Wait, confirms: true},
		{name: "it has confirmed the lease", change: func(f *Facts, i *Intent) { elected(i); f.Lease.PromisedTo = "c-1/a" }, step: Wait, confirms: true},
		{name: "it has seen another version", change: func(f *Facts, i *Intent) { elected(i); f.Lease.Version = "6" }, step: Confirm, confirms: true},
		{name: "the lease was renewed", change: func(f *Facts, i *Intent) { elected(i); f.Lease.Version, i.Live = "8", true }, step: Wait, confirms: true, refuses: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f, i := revokedReplica()
			tc.change(&f, &i)
			d := Decide(f, i)
			if d.Step.Kind != tc.step || d.Step.LeaseVersion != tc.version || (d.Revoked == "r") != tc.confirms || (d.PromotionRefused != "") != tc.refuses {
				t.Errorf("%+v", d)
			}
		})
	}
}

func TestRevokedPrimaryKeepsItsAcknowledgementCount(t *testing.T) {
	_, i := revokedReplica()
	if AcksRefused("c-1", true, i, protocol.SemiSyncSettings{WaitFor: 1, Generation: 1}) == "" {
		t.Error("the count may change")
	}
}

func TestOnlyATakeoverSkipsTheOldPrimary(t *testing.T) {
	_, i := revokedReplica()
	peers := []string{"c-1", "c-3"}
	without := i.WithoutRevoked(peers)
	i.Transition.Revocation.LeaseVersion = "7"
	if with := i.WithoutRevoked(peers); !slices.Equal(without, peers) || !slices.Equal(with, []string{"c-3"}) {
		t.Errorf("without a takeover %v, with one %v", without, with)
	}
}
