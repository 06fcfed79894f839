package monitoring

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/queryfile"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// maxShown bounds the length of the condition's message.
const maxShown = 8

// assemble merges the valid queries of all files, and says what it left out.
func assemble(files []file) (set protocol.QuerySet, invalid []string) {
	for _, f := range files {
		skip := func(why string) {
			invalid = append(invalid, fmt.Sprintf("%s %s, key %s: %s", f.kind, f.name, f.key, why))
		}
		if f.problem != "" {
			skip(f.problem)
			continue
		}
		queries, problems := queryfile.Parse(f.text)
		for _, err := range problems {
			skip(err.Error())
		}
		for _, q := range queries {
			var err error
			q.Secret = f.kind == kindSecret
			if set.Queries, err = queryfile.Add(set.Queries, q); err != nil {
				skip(fmt.Sprintf("query %s: %v", q.Name, err))
			}
		}
	}
	set.Invalid = len(invalid)
	return set, invalid
}

func queriesHash(r *protocol.Report) string {
	if r.Queries == nil {
		return ""
	}
	return r.Queries.Hash
}

// decide returns MonitoringReady, or nil if the Cluster should not have it.
func decide(c *api.Cluster, p *polled, reports []*protocol.Report) *metav1.Condition {
	if c.Spec.Monitoring == nil {
		return nil
	}
	out := &metav1.Condition{Type: api.ConditionMonitoringReady, Status: metav1.ConditionFalse}
	var problems []string
	add := func(reason string, texts ...string) {
		if len(problems) == 0 {
			out.Reason = reason
		}
		problems = append(problems, texts...)
	}
	if p.podMonitor != nil {
		add(p.podMonitor.Reason, p.podMonitor.Message)
	}
	add(api.ReasonQueryInvalid, p.invalid...)
	failed, complete := failures(p.queries.Hash(), reports)
	add(api.ReasonQueryFailed, failed...)
	if len(problems) > 0 {
		out.Message = shortlist.Join(problems, maxShown, ". ", ". %d more not shown")
		return out
	}
	// The instance on which a query failed may be restarting, or may not have run the changed query yet.
	was := meta.FindStatusCondition(c.Status.Conditions, api.ConditionMonitoringReady)
	if was != nil && was.Reason == api.ReasonQueryFailed && len(p.queries.Queries) > 0 && (!complete || len(reports) == 0) {
		return was
	}
	out.Status, out.Reason, out.Message = metav1.ConditionTrue, api.ReasonReconciled, "monitoring works as configured"
	return out
}

// failures lists each distinct failure once, with its instances. complete reports whether every running server has run
// the present queries.
func failures(hash string, reports []*protocol.Report) (texts []string, complete bool) {
	complete = true
	instances := map[protocol.QueryFailure][]string{}
	for _, r := range reports {
		current := r.Queries != nil && r.Queries.Hash == hash
		if r.MySQL != nil && (!current || !r.Queries.Ran) {
			complete = false
		}
		if current {
			for _, f := range r.Queries.Failures {
				instances[f] = append(instances[f], r.Instance)
			}
		}
	}
	for f, names := range instances {
		texts = append(texts, fmt.Sprintf("query %.64s on %s: %.500s", f.Query, strings.Join(names, ", "), f.Error))
	}
	slices.Sort(texts)
	return texts, complete
}
