package repository_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

type policy = map[protocol.Tier]int

func (f *fixture) keep(p policy, after time.Duration) protocol.PruneResult {
	f.now = f.now.Add(after)
	result, err := f.Prune(f.t.Context(), protocol.PruneJob{Retention: 7 * day, LongTerm: p}, f.now)
	must(f.t, err)
	return result
}

// stored are the IDs of the backups that have a part.
func (f *fixture) stored() []string {
	ids := map[string]bool{}
	for _, key := range f.memory.Keys() {
		if strings.HasSuffix(key, ".part") {
			ids[strings.Split(key, "/")[3]] = true
		}
	}
	return slices.Sorted(maps.Keys(ids))
}

// threeMonths ends on May 10. The first backup of April is a differential one.
func threeMonths(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t)
	for _, id := range []string{"mar1", "mar15", "mar29", "apr12", "apr26", "may10"} {
		if id != "mar1" {
			f.commit(2, 7*day)
			f.flush()
		}
		if id == "apr12" {
			f.start(id)()
		} else {
			f.full(id)
		}
	}
	return f
}

func TestYearsOfBackupsLeaveTheFirstOfEachPeriodAndNoOldBinaryLog(t *testing.T) {
	f, g, p := newFixture(t), NewWithT(t), policy{"weekly": 3, "monthly": 3, "yearly": 2}
	for f.now.Before(time.Date(2028, 2, 18, 0, 0, 0, 0, time.UTC)) {
		f.commit(1, 5*day)
		f.takeOver()
		f.full(f.now.Format("06-01-02"))
		f.keep(p, 0)
	}
	g.Expect(*f.keep(p, day).LongTerm).To(Equal(protocol.LongTermBackups{
		"weekly": "28-02-04 28-02-09 28-02-14", "monthly": "27-12-01 28-01-05 28-02-04", "yearly": "27-01-05 28-01-05",
	}))
	g.Expect(f.stored()).To(ConsistOf("27-01-05", "27-12-01", "28-01-05", "28-02-04", "28-02-09", "28-02-14", "28-02-19"))
	g.Expect(f.count(".chunk")).To(Equal(3))
	f.expect(protocol.Recovery{BackupID: "27-01-05", Target: immediate}, "27-01-05")
	f.refuses(protocol.Recovery{BackupID: "27-01-05", Target: latest}, protocol.CauseBackupNotFound)
}

func TestOnlyALowerCountReleasesALongTermBackup(t *testing.T) {
	p := policy{"monthly": 3}
	for name, event := range map[string]func(*fixture){
		"years without a backup": func(f *fixture) { f.keep(p, 2000*day) },
		"no policy":              func(f *fixture) { f.keep(nil, day); f.keep(nil, day) },
		"a lost expired.json":    func(f *fixture) { f.drop(format.ExpiredKey) },
		"lost marks":             func(f *fixture) { f.drop("base/long-term/mar1.monthly"); f.drop("base/long-term/mar29.needs") },
		"deleted Backups": func(f *fixture) {
			for _, job := range []protocol.DeleteJob{{BackupID: "mar1", Live: true}, {BackupID: "mar29"}, {BackupID: "apr12"}} {
				NewWithT(f.t).Expect(f.delete(job)).To(Equal(protocol.DeleteResult{Kept: true, LongTerm: true}))
			}
		},
		"a manifest that is missing for days": func(f *fixture) {
			key := format.ManifestKey("apr12")
			data := f.memory.Bytes(archive + key)
			f.drop(key)
			f.keep(p, day)
			NewWithT(f.t).Expect(f.keep(p, day).Warning).To(ContainSubstring(key))
			f.memory.Set(archive+key, data)
		},
		"a wrong key for days": func(f *fixture) {
			right := f.Repository
			f.Repository = repository.New(f.memory, newCodec(f.t), format.Info{ID: "first", Cluster: "c1"})
			f.keep(p, day)
			f.keep(p, day)
			f.Repository = right
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, g := threeMonths(t), NewWithT(t)
			f.keep(p, 8*day)
			f.keep(p, day)
			event(f)
			f.keep(p, day)
			g.Expect(*f.keep(p, day).LongTerm).To(Equal(protocol.LongTermBackups{"monthly": "apr12 mar1 may10"}))
			f.expect(protocol.Recovery{BackupID: "apr12", Target: immediate}, "apr12")

			f.keep(policy{"monthly": 0}, 2*day)
			g.Expect(f.stored()).To(ConsistOf("mar1", "mar29", "apr12", "may10"), "during the grace period")
			f.keep(nil, day)
			g.Expect(f.stored()).To(ConsistOf("may10"))
			g.Expect(f.count(format.LongTermID)).To(BeZero())
		})
	}
}

func TestADamagedLongTermBackupIsReplacedWithinItsPeriod(t *testing.T) {
	f, g, p := threeMonths(t), NewWithT(t), policy{"monthly": 3}
	f.keep(p, 0)
	f.drop(format.PartKey("mar29", 0))
	f.drop(format.PartKey("mar1", 0))
	g.Expect(*f.keep(p, 0).LongTerm).To(Equal(protocol.LongTermBackups{"monthly": "apr26 mar1 may10"}))
	listed, err := search.Describe(t.Context(), f.Repository, f.catalog())
	must(t, err)
	g.Expect(listed.Backups).To(And(HaveLen(3), HaveEach(HaveField("KeptAs", ConsistOf(protocol.TierMonthly)))))
	g.Expect(listed.Backups[0]).To(And(HaveField("ID", "mar1"), HaveField("Expired", true), HaveField("Unusable.Cause", protocol.CauseObjectMissing)))
}

func TestAnInterruptedRetentionRunLosesNoLongTermBackup(t *testing.T) {
	p := policy{"monthly": 3}
	for writes, done := 0, false; !done; writes++ {
		f, left := threeMonths(t), writes
		f.memory.Before(func(_ context.Context, c storetest.Call) error {
			if c.Op != storetest.Put {
				return nil
			}
			if left--; left == -1 {
				return errors.New("interrupted")
			}
			return nil
		})
		_, err := f.Prune(t.Context(), protocol.PruneJob{Retention: day, LongTerm: p}, f.now)
		done, left = err == nil, -1
		f.keep(p, 8*day)
		f.keep(p, day)
		NewWithT(t).Expect(f.stored()).To(ConsistOf("mar1", "mar29", "apr12", "may10"), "after %d writes", writes)
	}
}
