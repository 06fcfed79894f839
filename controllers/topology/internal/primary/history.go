package primary

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
)

// clockGrace is how far ahead of the operator's clock a record of a failover may be: clocks differ. One further
// ahead is dropped, since it would hold failovers back for as long as the clock was wrong.
const clockGrace = 5 * time.Minute

// newerThan tells that a record is of a later failover than another: a later generation, then a later instant. A generation beyond
// the present one was counted before the status was lost, and says nothing of the order.
func newerThan(r, other *plan.FailoverRecord, present int64) bool {
	switch {
	case r == nil || other == nil:
		return r != nil
	case r.Generation != other.Generation && max(r.Generation, other.Generation) <= present:
		return r.Generation > other.Generation
	}
	return r.At.After(other.At)
}

// recordCopy is one copy of the record as it was read.
type recordCopy struct {
	where  string
	record *plan.FailoverRecord
	// unreadable is why it says nothing although something is there; dropped is why what it says does not count.
	unreadable, dropped string
}

// loadHistory reads both copies, each alone, and makes them one. A copy that cannot be read gives way to the other, and
// that is told; where neither of two can be read, nothing is changed and nothing is known.
//
// Without a primary the annotations may be all that is left of a Cluster: they stay as they are, for a person to remove.
func loadHistory(p *plan.Plan) {
	if p.Status.CurrentPrimary == "" {
		return
	}
	status, annotations := statusCopy(p), annotationCopy(p)
	if status.unreadable != "" && annotations.unreadable != "" {
		p.HistoryProblem = fmt.Sprintf("the record in %s %s; the record in %s %s", status.where, status.unreadable, annotations.where, annotations.unreadable)
		return
	}
	for _, m := range []recordCopy{status, annotations} {
		if why := m.unreadable + m.dropped; why != "" {
			p.Warn(api.EventHistoryDropped, "dropped the record of the last failover in %s: it %s", m.where, why)
		}
	}
	p.LastFailover = status.record
	if newerThan(annotations.record, status.record, p.Status.CurrentPrimaryGeneration) {
		p.LastFailover = annotations.record
	}
	storeHistory(p)
}

// historyAnnotations are those of the record that the Cluster carries, whatever they say.
func historyAnnotations(p *plan.Plan) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys((*plan.FailoverRecord)(nil).Annotations())), func(key string) bool {
		_, there := p.Cluster.Annotations[key]
		return !there
	})
}

// storeHistory makes both copies say the same.
func storeHistory(p *plan.Plan) {
	if p.LastFailover == nil {
		p.Status.LastFailoverTimestamp, p.Status.LastFailoverTarget, p.Status.LastFailoverGeneration = nil, "", 0
	} else if at := metav1.NewTime(p.LastFailover.At); !at.Equal(p.Status.LastFailoverTimestamp) || p.LastFailover.Target != p.Status.LastFailoverTarget || p.LastFailover.Generation != p.Status.LastFailoverGeneration {
		p.Status.LastFailoverTimestamp, p.Status.LastFailoverTarget, p.Status.LastFailoverGeneration = &at, p.LastFailover.Target, p.LastFailover.Generation
		p.Status.LastFailoverSettled = nil
	}
	p.RecordFailover = nil
	for key, want := range p.LastFailover.Annotations() {
		have, there := p.Cluster.Annotations[key]
		if there != (want != nil) || there && have != *want {
			p.RecordFailover = &plan.Action{Kind: plan.RecordFailover, Instance: p.Cluster.Name, Record: p.LastFailover, Why: "the annotations back up the failover record"}
		}
	}
}

// statusCopy reads the status's copy. One without a generation is of a time when none was kept.
func statusCopy(p *plan.Plan) recordCopy {
	m := recordCopy{where: "the status"}
	at, target := p.Status.LastFailoverTimestamp, p.Status.LastFailoverTarget
	switch {
	case at == nil && target == "" && p.Status.LastFailoverGeneration == 0:
		return m
	case at == nil || at.IsZero():
		m.unreadable = "has no lastFailoverTimestamp"
	case target == "":
		m.unreadable = "has no lastFailoverTarget"
	default:
		return validateCopy(p, m, plan.FailoverRecord{At: at.Time, Target: target, Generation: p.Status.LastFailoverGeneration})
	}
	return m
}

// annotationCopy reads the annotations' copy.
func annotationCopy(p *plan.Plan) recordCopy {
	m := recordCopy{where: "the annotations"}
	at, hasAt := p.Cluster.Annotations[api.AnnotationLastFailover]
	target, hasTarget := p.Cluster.Annotations[api.AnnotationLastFailoverTarget]
	generation, hasGeneration := p.Cluster.Annotations[api.AnnotationLastFailoverGeneration]
	if !hasAt && !hasTarget && !hasGeneration {
		return m
	}
	when, errAt := time.Parse(time.RFC3339, at)
	number, errGeneration := strconv.ParseInt(generation, 10, 64)
	switch {
	case !hasAt:
		m.unreadable = "has no " + api.AnnotationLastFailover
	case !hasTarget:
		m.unreadable = "has no " + api.AnnotationLastFailoverTarget
	case !hasGeneration:
		m.unreadable = "has no " + api.AnnotationLastFailoverGeneration
	case errAt != nil:
		m.unreadable = fmt.Sprintf("has an invalid time in %s: %q", api.AnnotationLastFailover, at)
	case errGeneration != nil:
		m.unreadable = fmt.Sprintf("has an invalid number in %s: %q", api.AnnotationLastFailoverGeneration, generation)
	default:
		return validateCopy(p, m, plan.FailoverRecord{At: when, Target: target, Generation: number})
	}
	return m
}

// validateCopy judges a copy that is whole.
func validateCopy(p *plan.Plan, m recordCopy, r plan.FailoverRecord) recordCopy {
	r.At = r.At.UTC().Truncate(time.Second)
	if _, ok := p.Cluster.InstanceOrdinal(r.Target); !ok {
		m.unreadable = fmt.Sprintf("names no instance of this Cluster: %q", r.Target)
		return m
	}
	if r.Generation < 0 {
		m.unreadable = fmt.Sprintf("has an invalid generation: %d", r.Generation)
		return m
	}
	if ahead := r.At.Sub(p.Snapshot.Now); ahead > clockGrace {
		m.dropped = fmt.Sprintf("is %s in the future (%s)", ahead.Round(time.Second), r.At.Format(time.RFC3339))
		return m
	}
	m.record = &r
	return m
}
