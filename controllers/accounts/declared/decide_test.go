package declared

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// converged is a snapshot with one DatabaseUser that was applied a minute ago, before change.
func converged(change func(*snapshot, *api.DatabaseUser)) *snapshot {
	u := &api.DatabaseUser{ObjectMeta: metav1.ObjectMeta{Name: "ann", UID: "1", Generation: 1}}
	u.Spec.Cluster.Name, u.Spec.PasswordSecret = clusterKey.Name, passwordIn("pw")
	s := &snapshot{now: start, cluster: newCluster("shop"), primary: primaryReport(1), secrets: map[string]secretState{"pw": {version: "1"}}}
	s.subjects = []*subject{userSubject(u, s.cluster)}
	st := decide(s)[0]
	s.attempts = map[id]attempt{st.id: record(attempt{}, &st, result{reason: api.ReasonApplied}, start.Add(-time.Minute))}
	change(s, u)
	s.subjects = []*subject{userSubject(u, s.cluster)}
	return s
}

func TestSendScheduleAndInterimStatus(t *testing.T) {
	type change = func(*snapshot, *api.DatabaseUser)
	changed := func(f func(*snapshot)) change {
		return func(s *snapshot, u *api.DatabaseUser) { u.Generation++; f(s) }
	}
	for _, tc := range []struct {
		name   string
		change change
		send   bool
		reason string
	}{
		{"nothing changed", func(*snapshot, *api.DatabaseUser) {}, false, api.ReasonApplied},
		{"the Cluster's spec changed", func(s *snapshot, _ *api.DatabaseUser) { s.cluster.Generation++ }, false, api.ReasonApplied},
		{"the spec changed", changed(func(*snapshot) {}), true, ""},
		{"the object was recreated", func(_ *snapshot, u *api.DatabaseUser) { u.UID = "2" }, true, ""},
		{"the Cluster was recreated", func(s *snapshot, _ *api.DatabaseUser) { s.cluster.UID = "2" }, true, ""},
		{"the Secret changed", func(s *snapshot, _ *api.DatabaseUser) { s.secrets["pw"] = secretState{version: "2"} }, true, ""},
		{"a new primary", func(s *snapshot, _ *api.DatabaseUser) {
			s.cluster.Status.CurrentPrimaryGeneration, s.primary = 2, primaryReport(2)
		}, true, api.ReasonApplied},
		{"five minutes passed", func(s *snapshot, _ *api.DatabaseUser) { s.now = s.now.Add(4 * time.Minute) }, true, api.ReasonApplied},
		{"applied, no primary", func(s *snapshot, _ *api.DatabaseUser) { s.primary = nil }, false, api.ReasonApplied},
		{"changed, no primary", changed(func(s *snapshot) { s.primary = nil }), false, api.ReasonNoPrimary},
		{"changed, read-only primary", changed(func(s *snapshot) { s.primary.MySQL.ReadOnly = true }), false, api.ReasonNoPrimary},
		{"restarted manager", func(s *snapshot, _ *api.DatabaseUser) { s.primary.Boot = "next" }, true, api.ReasonApplied},
		{"changed, report of an old generation", changed(func(s *snapshot) { s.primary.Role.Generation = 0 }), false, api.ReasonNoPrimary},
		{"changed, replica cluster", changed(func(s *snapshot) {
			s.cluster.Status.Replica = &api.ReplicaStatus{State: api.ReplicaDemoting}
		}), false, api.ReasonClusterReadOnly},
		{"changed, promoted", changed(func(s *snapshot) { s.cluster.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoted} }), true, ""},
		{"no Cluster", func(s *snapshot, _ *api.DatabaseUser) { s.cluster = nil }, false, api.ReasonAccountClusterNotFound},
	} {
		t.Run(tc.name, func(t *testing.T) {
			st, reason := decide(converged(tc.change))[0], ""
			if st.result != nil {
				reason = st.result.reason
			}
			if (st.request != nil) != tc.send || reason != tc.reason {
				t.Errorf("request %+v, reason %q; want sent %t, %q", st.request, reason, tc.send, tc.reason)
			}
		})
	}
}

func TestARequestCarriesTheGenerationAndTheGracePeriod(t *testing.T) {
	st := decide(converged(func(s *snapshot, _ *api.DatabaseUser) {
		s.cluster.Status.CurrentPrimaryGeneration, s.primary = 7, primaryReport(7)
		s.cluster.Spec.PasswordGracePeriod = &metav1.Duration{Duration: time.Hour}
	}))[0]
	if r := st.request; r == nil || r.Generation != 7 || r.GracePeriod != time.Hour {
		t.Errorf("request %+v", r)
	}
}

func TestWhichOfTwoDatabasesWins(t *testing.T) {
	database := func(object, schema string, age time.Duration, reason string) *subject {
		d := &api.Database{ObjectMeta: metav1.ObjectMeta{Name: object, CreationTimestamp: metav1.NewTime(start.Add(-age))}}
		d.Spec.Name = schema
		s := databaseSubject(d, nil)
		s.stored.reason = reason
		return s
	}
	for _, tc := range []struct {
		name  string
		a, b  *subject
		fold  bool
		loser string
	}{
		{name: "the older", a: database("a", "s", 0, api.ReasonApplied), b: database("b", "s", time.Second, ""), loser: "a"},
		{name: "same second: the applied one", a: database("a", "s", 0, ""), b: database("b", "s", 0, api.ReasonApplied), loser: "a"},
		{name: "same second: the earlier winner", a: database("a", "s", 0, api.ReasonDuplicate), b: database("b", "s", 0, api.ReasonNoPrimary), loser: "a"},
		{name: "same second: by name", a: database("a", "s", 0, ""), b: database("b", "s", 0, ""), loser: "b"},
		{name: "both, if case matters", a: database("a", "s", 0, ""), b: database("b", "S", 0, "")},
		{name: "one, with lower_case_table_names", a: database("a", "s", 0, ""), b: database("b", "S", 0, ""), fold: true, loser: "b"},
	} {
		for _, subjects := range [][]*subject{{tc.a, tc.b}, {tc.b, tc.a}} {
			losers := ""
			for loser := range (&snapshot{subjects: subjects, foldSchemas: tc.fold}).duplicates() {
				losers += loser.name
			}
			if losers != tc.loser {
				t.Errorf("%s: %q lost, want %q", tc.name, losers, tc.loser)
			}
		}
	}
}

func TestTheWorstOutcomeGivesTheReason(t *testing.T) {
	for _, tc := range []struct {
		outcomes  []protocol.ItemOutcome
		reason    string
		transient bool
	}{
		{[]protocol.ItemOutcome{protocol.ItemApplied, protocol.ItemApplied}, api.ReasonApplied, false},
		{[]protocol.ItemOutcome{protocol.ItemApplied, protocol.ItemBusy}, api.ReasonServerRefused, true},
		{[]protocol.ItemOutcome{protocol.ItemBusy, protocol.ItemConflict}, api.ReasonUserConflict, false},
		{[]protocol.ItemOutcome{protocol.ItemInvalid, protocol.ItemBusy}, api.ReasonInvalid, false},
		{[]protocol.ItemOutcome{protocol.ItemFailed, protocol.ItemApplied}, api.ReasonServerRefused, false},
		{[]protocol.ItemOutcome{"Unknown", protocol.ItemApplied}, api.ReasonServerRefused, false},
		{[]protocol.ItemOutcome{protocol.ItemApplied}, api.ReasonServerRefused, false},
	} {
		sub := &subject{declaration: protocol.Declaration{Accounts: []protocol.DeclaredAccount{{Name: "a"}, {Name: "b"}}}}
		var answer protocol.DeclarationResult
		for _, outcome := range tc.outcomes {
			answer.Accounts = append(answer.Accounts, protocol.ItemResult{Outcome: outcome})
		}
		if got, _ := interpret(&step{subject: sub, request: &sub.declaration}, answer, nil); got.reason != tc.reason || got.transient != tc.transient {
			t.Errorf("%v: %+v", tc.outcomes, got)
		}
	}
}

func TestRetriesBackOffToALimit(t *testing.T) {
	for transient, limit := range map[bool]time.Duration{true: longestTransientRetry, false: driftInterval} {
		var (
			last   attempt
			delays []time.Duration
		)
		for range 12 {
			last = record(last, &step{inputs: digest{1}, request: &protocol.Declaration{}}, result{transient: transient}, start)
			delays = append(delays, last.next(false).Sub(start))
		}
		if delays[0] != firstRetry || !slices.IsSorted(delays) || delays[len(delays)-1] != limit {
			t.Errorf("transient %t: %v", transient, delays)
		}
	}
}
