package replicacluster

import (
	"cmp"
	"math"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/record"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// trackSource records the source's name, the handover, and the progress of replication.
func trackSource(p *plan.Plan) {
	r, f := p.Status.Replica, following(p)
	if spec := p.Cluster.Spec.Replica; spec != nil && spec.Source != r.Source {
		// The report still describes the former source. A handover ends, because that source may have been promoted.
		r.Handover = false
		r.Source, r.SourceGTIDSet, r.SourceCheckedAt = spec.Source, "", nil
		r.MissingGTIDSet, r.MissingTransactions, r.LagSeconds = "", nil, nil
		return
	}
	stored := p.Cluster.Status.Replica
	changed := stored == nil || stored.State != r.State || stored.Forced != r.Forced
	if f != nil && f.Source != nil && !f.Source.Archive && cmp.Or(f.Source.Name, r.Source) == r.Source {
		// The last read may be from before this Cluster's demotion.
		current := r.Since == nil || !readAt(p, f).Before(r.Since.Time)
		switch {
		case !f.Source.ReadOnly:
			r.Handover = r.Handover && !current
		case f.Source.HandsOver:
			r.Handover = true
		}
	}
	// The last read before a failure is kept at once, because the primary would forget it in a restart.
	failed := f != nil && r.LastError == "" && len(faults(f.Problems)) > 0
	recordSource(p, changed || failed || r.SourceCheckedAt == nil || p.Snapshot.Now.Sub(r.SourceCheckedAt.Time).Abs() >= record.Interval)
}

// readAt is when the primary's last read of the source began, by the operator's clock.
func readAt(p *plan.Plan, f *protocol.Following) time.Time {
	return p.Snapshot.Now.Add(-p.Primary().Age - time.Duration(f.SourceAgeMillis)*time.Millisecond)
}

// recordSource refreshes the source's GTID set, what is missing of it, and the lag, if that is due. The time of the
// read alone causes no write, except in the record of a promotion.
func recordSource(p *plan.Plan, due bool) {
	r, f := p.Status.Replica, following(p)
	// An operator that has just started keeps the lag until it has queried the primary.
	if (f == nil || f.LagMillis == nil) && !p.Outcome.Keep {
		r.LagSeconds = nil
	}
	if f == nil || !due && (f.LagMillis == nil || r.LagSeconds != nil) {
		return
	}
	next := *r
	if f.Source != nil {
		next.SourceGTIDSet = f.Source.Executed.String()
	}
	if f.Source != nil || r.SourceCheckedAt != nil {
		setMissing(&next, p.ParseOrEmpty(next.SourceGTIDSet).Minus(p.Primary().Report.MySQL.Executed))
	}
	if f.LagMillis != nil {
		next.LagSeconds = new(int64(health.RoundLag(p.View, time.Duration(*f.LagMillis)*time.Millisecond).Seconds()))
	}
	if f.Source != nil && (completed(p) != nil || !equality.Semantic.DeepEqual(&next, r)) {
		next.SourceCheckedAt = new(metav1.NewTime(readAt(p, f)).Rfc3339Copy())
	}
	*r = next
}

// recordLeftOut collects what the dump and replication have left out. The list outlasts those instances and the promotion.
func recordLeftOut(p *plan.Plan) {
	r := p.Status.Replica
	// After a demotion, the data's origin no longer matters.
	if report := seeder(p).Report; report != nil && report.Recovered != nil && r.FinalGTIDSet == "" {
		r.LeftOut = hosted.AddLeftOut(r.LeftOut, report.Recovered.Warning)
	}
	if f := following(p); f != nil {
		r.LeftOut = hosted.AddLeftOut(r.LeftOut, f.LeftOut)
	}
}

func setMissing(r *api.ReplicaStatus, missing gtid.Set) {
	r.MissingGTIDSet = missing.String()
	r.MissingTransactions = new(int64(min(missing.Count(), math.MaxInt64))) // #nosec G115 -- bounded
}

// recordSeeding records the progress of the first instance, and removes it once that has become the primary.
func recordSeeding(p *plan.Plan) {
	r := p.Status.Replica
	if r.State != api.ReplicaSeeding {
		r.Seeding = nil
		return
	}
	if spec := p.Cluster.Spec.Replica; spec != nil {
		r.Source = spec.Source
	}
	r.Seeding = &api.SeedingStatus{Method: p.Cluster.Spec.SeedMethod()}
	switch i := seeder(p); {
	case i.Joined():
		r.Seeding.Percent = 100
	case i.Report != nil:
		r.Seeding.Step, r.Seeding.Percent = i.Report.Provision.Step, health.Percent(i.Report.Provision)
	}
}

func formatTime(t *metav1.Time) string { return t.UTC().Format(time.RFC3339) }
