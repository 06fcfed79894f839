package job_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestALongTermBackupIsVerifiedAndRestoredAfterItHasExpired(t *testing.T) {
	mysqltest.Extended(t)
	s := &scenario{source: newSource(t, protocol.Store{Directory: t.TempDir(), EncryptionKey: newKey(t)}, nil)}
	s.createShop(t)
	s.backup(t, "kept")
	kept := s.point(t, "the long-term backup")
	s.session(t, "CREATE TABLE shop.added (id int PRIMARY KEY)")
	s.backup(t, "newest")
	s.archive(t)

	// The same files, as last year's backup of an earlier series.
	m, err := s.repo.Manifest(t.Context(), "kept")
	check(t, err)
	m.ID, m.Server.Version, m.ConsistentAt = "earlier", "5.7.1", m.ConsistentAt.AddDate(-1, 0, 0)
	for n, p := range m.Parts {
		data, err := s.repo.Part(t.Context(), nil, "kept", n, p)
		check(t, err)
		m.Parts[n], err = s.repo.PutPart(t.Context(), m.ID, n, data)
		check(t, err)
	}
	_, err = s.repo.PutManifest(t.Context(), m)
	check(t, err)
	for _, days := range []int{2, 4} {
		job := protocol.PruneJob{Retention: time.Hour, LongTerm: map[protocol.Tier]int{protocol.TierYearly: 3}}
		_, err := s.repo.Prune(t.Context(), job, time.Now().AddDate(0, 0, days))
		check(t, err)
	}

	verify := func(last string) protocol.JobResult {
		job := &protocol.VerifyJob{LastLongTerm: last, SQL: []string{"SELECT COUNT(*) + 1 FROM shop.added"}}
		return runJob(t.Context(), t, protocol.Job{Destination: s.destination, Verify: job})
	}
	for last, want := range map[string]string{"earlier": "kept", "newest": "earlier"} {
		r := verify(last)
		if r.Failure != nil || r.Verify.BackupID != "newest" || r.Verify.LongTermID != want || r.Verify.LongTermRestored != (want == "kept") {
			t.Errorf("after %s: got %+v, %+v", last, r.Verify, r.Failure)
		}
	}
	request := s.request(protocol.Target{Kind: protocol.TargetImmediate})
	request.BackupID = "kept"
	db, outcome := newTarget(t, request, nil).recover(t, 0)
	requirePoint(t, db, outcome, kept)

	s.replace(t, format.PartKey("earlier", 0), flipped)
	if r := verify(""); r.Failure == nil || r.Failure.Cause != protocol.CauseObjectDamaged {
		t.Errorf("with a damaged part: got %+v", r.Failure)
	}
}

func TestTheLargestLongTermPolicyFitsIntoAJobResult(t *testing.T) {
	kept := &protocol.LongTermBackups{}
	for tier, most := range map[protocol.Tier]int{protocol.TierWeekly: 110, protocol.TierMonthly: 120, protocol.TierYearly: 50} {
		for n := range most {
			kept.Add(tier, fmt.Sprintf("%08d-0000-0000-0000-000000000000", n))
		}
	}
	text, err := json.Marshal(protocol.JobResult{Prune: &protocol.PruneResult{LongTerm: kept}})
	if check(t, err); len(text) > protocol.MaxJobResult*3/4 {
		t.Errorf("%d bytes leave no space for a warning", len(text))
	}
}
