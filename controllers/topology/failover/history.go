package failover

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// clockGrace is the clock skew allowed for a failover record. A record further in the future is dropped, since it would
// block failovers for as long as the clock was wrong.
const clockGrace = 5 * time.Minute

// newerThan reports whether a record is of a later failover than another, by generation and then by time. A generation
// above the present one predates a loss of the status, and does not determine the order.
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
	// unreadable is why an existing copy cannot be parsed; dropped is why a parsed copy is ignored.
	unreadable, dropped string
}

// LoadHistory reads both copies independently and merges them. An unreadable copy yields to the other, with an event.
// If both are unreadable, nothing is changed and the last failover is unknown.
//
// Without a primary the annotations may be all that is left of a Cluster, so they stay until the user removes them.
func LoadHistory(p *plan.Plan) {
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
	StoreHistory(p)
}

// HistoryAnnotations returns the keys of the failover annotations that the Cluster has, whatever their values.
func HistoryAnnotations(p *plan.Plan) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys((*plan.FailoverRecord)(nil).Annotations())), func(key string) bool {
		_, there := p.Cluster.Annotations[key]
		return !there
	})
}

// StoreHistory writes the same record to both copies.
func StoreHistory(p *plan.Plan) {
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

// statusCopy reads the copy in the status. One without a generation was written before generations were recorded.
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

// annotationCopy reads the copy in the annotations.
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

// validateCopy validates a complete copy.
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

// Record records the current primary as the result of a failover that has just completed.
func Record(p *plan.Plan) {
	p.HistoryProblem, p.LastFailover = "", &plan.FailoverRecord{
		At: p.Snapshot.Now.UTC().Truncate(time.Second), Target: p.Status.CurrentPrimary, Generation: p.Status.CurrentPrimaryGeneration,
	}
	StoreHistory(p)
}
