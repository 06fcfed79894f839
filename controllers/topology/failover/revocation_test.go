package failover_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func lastSeen(w *World) *protocol.SemiSync { return &w.Inst(1).LastReport.MySQL.SemiSync }

func TestSilentPrimaryIsRevoked(t *testing.T) {
	const minute = 60_000
	for _, tc := range []struct {
		name     string
		change   func(*World)
		revoked  bool
		fallback plan.FallbackCause
	}{
		{"no one reaches it", func(*World) {}, true, ""},
		{"its Pod is not Ready either", func(w *World) { w.Inst(1).Pod.Ready = false }, true, ""},
		{"one replica does not probe it", func(w *World) { w.Inst(3).Report.PrimaryContact = nil }, true, ""},
		{"its timeout is a minute", func(w *World) { lastSeen(w).TimeoutMillis = minute }, true, ""},
		{"its commits were blocked, without a timeout", func(w *World) { lastSeen(w).Blocked = true }, true, ""},

		{"the fencing is by lease", func(w *World) { w.Cluster.Spec.FailoverPolicy = nil }, false, ""},
		{"the operator reached it a second ago", func(w *World) { w.Inst(1).Unread = time.Second }, false, ""},
		{"a replica reached it a second ago", func(w *World) { w.Inst(3).Report.PrimaryContact.SilentMillis = 1000 }, false, ""},
		{"the replicas probe an earlier primary", func(w *World) {
			w.Inst(2).Report.PrimaryContact.Generation--
			w.Inst(3).Report.PrimaryContact.Generation--
		}, false, ""},
		{"failoverDelay has not passed", func(w *World) { w.Cluster.Spec.FailoverDelay = 5 }, false, ""},
		{"the cooldown has not passed", func(w *World) { w.Cooldown(time.Hour, 0).LastFailover(time.Minute, 3) }, false, ""},

		{"this operator never read it", func(w *World) { w.Inst(1).LastReport = nil }, false, plan.FallbackSemiSyncUnknown},
		{"the spec has changed since", func(w *World) { w.Cluster.Generation++ }, false, plan.FallbackSemiSyncUnknown},
		{"another manager process has its lease", func(w *World) { w.Lease.Boot = "next" }, false, plan.FallbackSemiSyncUnknown},
		{"semi-sync was off", func(w *World) { lastSeen(w).SourceEnabled = false }, false, plan.FallbackSemiSyncUnknown},
		{"no count is published", func(w *World) { w.Cluster.Status.SemiSync.Effective = 0 }, false, plan.FallbackSemiSyncUnknown},
		{"it reported a lapse", func(w *World) { lastSeen(w).SourceActive = false }, false, plan.FallbackLapsed},
		{"the status records a lapse", func(w *World) { w.Lapse(3, "1:1-100") }, false, plan.FallbackLapsed},
		{"an external replica acknowledged", func(w *World) { lastSeen(w).Outsiders = []string{"dr@x"} }, false, plan.FallbackExternalReplica},
		{"its timeout is short", func(w *World) { lastSeen(w).TimeoutMillis = 10_000 }, false, plan.FallbackTimeout},
		{"the spec's timeout is short", func(w *World) { w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 10_000 }, false, plan.FallbackTimeout},
		{"its commits were blocked", func(w *World) { lastSeen(w).TimeoutMillis, lastSeen(w).Blocked = minute, true }, false, plan.FallbackTimeout},
		{"half of its timeout has passed", func(w *World) { lastSeen(w).TimeoutMillis, w.Inst(1).Unread = minute, 30*time.Second }, false, plan.FallbackTimeout},
		{"a replica is unreachable", func(w *World) { w.Inst(3).Report = nil }, false, plan.FallbackUnconfirmed},
		{"a replica is being cloned", func(w *World) { w.UnfinishedClone(3) }, false, plan.FallbackUnconfirmed},
		{"a replica may have lost its relay log", func(w *World) { w.Inst(3).Report.MySQL.RelayLogLost = true }, false, plan.FallbackUnconfirmed},
		{"a removed replica still has a Pod", func(w *World) { w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"} }, false, plan.FallbackUnconfirmed},
		{"no replica is eligible", func(w *World) { w.DuplicateKey(2).DuplicateKey(3) }, false, plan.FallbackNoCandidate},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Revocable(1).Silence(api.DefaultFailureTimeout)
			tc.change(w)
			d := w.Decide()
			Want(t, d, FallsBack(tc.fallback))
			if tr := d.Status.PrimaryTransition; (tr != nil) != tc.revoked || tr != nil && (tr.To != "" || tr.Revocation == nil) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
		})
	}
}

func TestRevocationElectsOnceEnoughReplicasConfirm(t *testing.T) {
	late := func(w *World) *World { w.Now = w.Now.Add(2 * time.Second); return w }
	with := func(w *World, change func(*World)) *World { change(w); return w }
	for _, tc := range []struct {
		name      string
		w         *World
		to        string
		version   string
		abandoned bool
		fallback  plan.FallbackCause
	}{
		{name: "both confirm", w: Revoking(1).ConfirmRevocation(2, 3), to: "c1-2", version: "70"},
		{name: "one has not confirmed yet", w: Revoking(1).ConfirmRevocation(2)},
		{name: "one does not confirm", w: late(Revoking(1).ConfirmRevocation(2)), fallback: plan.FallbackUnconfirmed},
		{name: "one of two ackers is enough", w: Revoking(2).ConfirmRevocation(2), to: "c1-2", version: "70"},
		{name: "the best candidate does not confirm", w: late(Revoking(2).Holds(2, "1:1-101", "").ConfirmRevocation(3)), fallback: plan.FallbackUnconfirmed},
		{name: "one confirms an earlier revocation", w: with(Revoking(1).ConfirmRevocation(2, 3), func(w *World) { w.Inst(3).Report.Role.Revoked = "earlier" })},
		{name: "a receiver runs again", w: with(Revoking(1).ConfirmRevocation(2, 3), func(w *World) { w.Inst(3).Report.MySQL.Replication.IORunning = true })},
		{name: "the operator has restarted", w: with(Revoking(1).ConfirmRevocation(2, 3), func(w *World) { w.Inst(1).LastReport = nil }), fallback: plan.FallbackSemiSyncUnknown},
		{name: "the lease has expired", w: Revoking(1).ConfirmRevocation(2).ExpireLease(), to: "c1-2"},
		{name: "the operator reaches the primary", w: with(Revoking(1).ConfirmRevocation(2, 3), func(w *World) { w.Inst(1).Report = w.Inst(1).LastReport }), abandoned: true},
		{name: "a replica reaches the primary", w: with(Revoking(1).ConfirmRevocation(2), func(w *World) { w.Inst(3).Report.PrimaryContact.SilentMillis = 0 }), abandoned: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			id := tc.w.Cluster.Status.PendingRevocation().ID
			d := tc.w.Decide()
			Want(t, d, FallsBack(tc.fallback), HasRisk(plan.Risk{}))
			tr, want := d.Status.PrimaryTransition, api.Revocation{ID: id, LeaseVersion: tc.version}
			if (tr == nil) != tc.abandoned || tr != nil && (tr.To != tc.to || *tr.Revocation != want) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
		})
	}
}

func TestRevocationOutlastsAFailedWinner(t *testing.T) {
	refuses := func(w *World) {
		r := &w.Inst(2).Report.Role
		r.PromotionRefused, r.PromotionRefusedAttempt = "its watchdog process is not running", "attempt-2"
	}
	for _, tc := range []struct {
		name        string
		change      func(*World)
		to, version string
	}{
		{"it refuses", refuses, "c1-3", "70"},
		{"it refuses after a renewal", func(w *World) { refuses(w); w.Lease.Version = "71" }, "c1-3", "71"},
		{"it refuses and releases the lease", func(w *World) { refuses(w); w.Lease.Holder = "" }, "c1-3", ""},
		{"it is lost with the lease", func(w *World) { w.LosePod(2).Lease.Holder = "c1-2/pod-2" }, "c1-2", "70"},
		{"the old primary is back and writable", func(w *World) { refuses(w); w.Inst(1).Report = w.Inst(1).LastReport }, "c1-2", "70"},
		{"the old primary is writable without its lease", func(w *World) {
			refuses(w)
			w.Inst(1).Report, w.Lease.Holder = w.Inst(1).LastReport, ""
		}, "c1-3", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Revoking(1).ConfirmRevocation(2, 3)
			want := api.Revocation{ID: w.Cluster.Status.PendingRevocation().ID, LeaseVersion: tc.version}
			w.Commit(w.Decide())
			w.NewAttempt, w.Now = "attempt-3", w.Now.Add(2*time.Second)
			tc.change(w)
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != tc.to || *tr.Revocation != want {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
		})
	}
}
