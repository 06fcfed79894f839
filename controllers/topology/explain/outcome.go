package explain

import (
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
)

// Change is one status field that the decision writes, with its old and new value; empty means absent. Values are JSON;
// for a condition, they are its status and reason. The phase reason and the election are in Outcome instead.
type Change struct {
	Field string `json:"field"`
	From  string `json:"from,omitempty"`
	To    string `json:"to,omitempty"`
}

// outcomeOf describes a decision about a snapshot.
func outcomeOf(s *snapshot.Snapshot, d plan.Decision) Outcome {
	o := Outcome{
		Rule: d.Rule, Code: d.Code, Phase: d.Status.Phase, Message: d.Status.PhaseReason, Writes: changes(&s.Cluster.Status, &d.Status),
	}
	for n, r := range decide.Rules(s.Cluster) {
		if r.Code == d.Code {
			o.Number, o.Does = n+1, r.Does
		}
	}
	if d.Refresh {
		o.Writes, o.Message = nil, "queries every instance again before it decides"
		return o
	}
	if ready := meta.FindStatusCondition(d.Status.Conditions, api.ConditionReady); ready != nil {
		o.Reason = ready.Reason
	}
	if c := d.Status.CatchUp; c != nil {
		o.Progress = catchup.Describe(c)
	}
	o.Blocked = meta.IsStatusConditionTrue(d.Status.Conditions, api.ConditionFailoverBlocked)
	for _, a := range slices.Concat(d.First, d.Actions) {
		o.Actions = append(o.Actions, a.String())
	}
	for _, e := range d.Events {
		o.Events = append(o.Events, e.Reason+": "+e.Message)
	}
	if e := d.Status.LastElection; e != nil && !equality.Semantic.DeepEqual(e, s.Cluster.Status.LastElection) {
		o.Election = e
	}
	if t := d.Status.PendingTransition(); t != nil {
		o.Winner = t.To
	} else if o.Election != nil {
		o.Winner = o.Election.Winner
	}
	if o.Winner == "" {
		o.WaysOn = WaysOn(&d.Status)
	}
	if d.Recheck > 0 {
		o.Recheck = &metav1.Duration{Duration: d.Recheck}
	}
	return o
}

// same reports whether two outcomes are equivalent, ignoring their status writes.
func (o Outcome) same(other Outcome) bool {
	return o.Code == other.Code && o.Reason == other.Reason && o.Message == other.Message && o.Winner == other.Winner
}

// changes lists the fields that differ, sorted by name. Each condition is listed separately.
func changes(from, to *api.ClusterStatus) []Change {
	before, after := fields(from), fields(to)
	all := conditionChanges(from, to)
	for name, was := range before {
		if is := after[name]; is != was {
			all = append(all, Change{name, was, is})
		}
	}
	for name, is := range after {
		if _, there := before[name]; !there {
			all = append(all, Change{name, "", is})
		}
	}
	slices.SortFunc(all, func(a, b Change) int { return strings.Compare(a.Field, b.Field) })
	return all
}

// fields returns the fields of a status and of its group, by name.
func fields(st *api.ClusterStatus) map[string]string {
	parts := map[string]json.RawMessage{}
	raw, err := json.Marshal(st)
	if err == nil {
		err = json.Unmarshal(raw, &parts)
	}
	if err != nil {
		return map[string]string{"": "cannot be written as JSON: " + err.Error()}
	}
	// These three are shown separately.
	delete(parts, "conditions")
	delete(parts, "phaseReason")
	delete(parts, "lastElection")
	all := map[string]string{}
	if group := map[string]json.RawMessage(nil); json.Unmarshal(parts["groupReplication"], &group) == nil {
		delete(parts, "groupReplication")
		for name, value := range group {
			all["groupReplication."+name] = string(value)
		}
	}
	for name, value := range parts {
		all[name] = string(value)
	}
	return all
}

// conditionChanges are the conditions that differ. A message that is the phase's reason is not repeated.
func conditionChanges(from, to *api.ClusterStatus) []Change {
	text := func(st *api.ClusterStatus, c *metav1.Condition) string {
		switch {
		case c == nil:
			return ""
		case c.Message == "" || c.Message == st.PhaseReason:
			return string(c.Status) + ", " + c.Reason
		}
		return string(c.Status) + ", " + c.Reason + ": " + c.Message
	}
	var all []Change
	for n := range to.Conditions {
		is := &to.Conditions[n]
		was := meta.FindStatusCondition(from.Conditions, is.Type)
		if was == nil || was.Status != is.Status || was.Reason != is.Reason || was.Message != is.Message {
			all = append(all, Change{"conditions[" + is.Type + "]", text(from, was), text(to, is)})
		}
	}
	return all
}
