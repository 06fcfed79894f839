package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Overview is what `kubectl cnmsql status -A` shows: the Clusters as the operator last recorded them, the unhealthy first.
type Overview struct {
	Clusters []Summary `json:"clusters"`
}

// Summary is one Cluster of an Overview.
type Summary struct {
	Namespace string `json:"namespace"`
	Cluster   string `json:"cluster"`
	Phase     string `json:"phase"`
	Ready     int32  `json:"ready"`
	Wanted    int32  `json:"wanted"`
	Primary   string `json:"primary"`
	// LagMillis is the highest lag of a replica; nil if none is known.
	LagMillis *int64 `json:"lagMillis"`
	// Attention has the conditions that need it.
	Attention []Condition `json:"attention"`
}

// NewOverview summarizes and sorts the Clusters.
func NewOverview(clusters []api.Cluster) Overview {
	o := Overview{Clusters: make([]Summary, len(clusters))}
	for n := range clusters {
		c, st := &clusters[n], &clusters[n].Status
		s := Summary{
			Namespace: c.Namespace, Cluster: c.Name, Phase: cmp.Or(string(st.Phase), unknown),
			Ready: st.ReadyInstances, Wanted: c.Spec.Instances, Primary: st.CurrentPrimary,
			Attention: slices.DeleteFunc(conditions(st), func(c Condition) bool { return c.Good || c.Expected }),
		}
		for name, lag := range st.ReplicationLagByInstance {
			if replicates(c, name) && (s.LagMillis == nil || lag > *s.LagMillis) {
				s.LagMillis = &lag
			}
		}
		o.Clusters[n] = s
	}
	slices.SortFunc(o.Clusters, func(a, b Summary) int {
		return cmp.Or(a.rank()-b.rank(), strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Cluster, b.Cluster))
	})
	return o
}

// rank is lower for a more urgent state.
func (s Summary) rank() int {
	phase := api.Phase(s.Phase)
	return slices.Index([]bool{
		phase == api.PhaseBlocked || phase == api.PhaseFailingOver,
		phase == api.PhaseDegraded,
		len(s.Attention) > 0 || s.Phase == unknown,
		s.LagMillis != nil && *s.LagMillis >= LagsFrom.Milliseconds(),
		phase != api.PhaseReady && phase != api.PhaseHibernated,
		phase == api.PhaseReady,
		true,
	}, true)
}

// Text formats the overview for the terminal.
func (o Overview) Text(on Screen) string {
	if len(o.Clusters) == 0 {
		return "no Clusters found\n"
	}
	t := table{
		head:  []string{"NAMESPACE", "NAME", "STATE", "READY", "PRIMARY", "LAG", "ATTENTION"},
		spare: []string{"PRIMARY", "LAG"}, prose: 24,
	}
	for _, s := range o.Clusters {
		var reasons []string
		for _, c := range s.Attention {
			if !slices.Contains(reasons, c.Reason) {
				reasons = append(reasons, c.Reason)
			}
		}
		t.row(s.Namespace, s.Cluster, s.Phase, fmt.Sprintf("%d/%d", s.Ready, s.Wanted), cmp.Or(s.Primary, "-"),
			lagText(s.LagMillis), cmp.Or(strings.Join(reasons, ", "), "-"))
	}
	var b strings.Builder
	t.write(&b, on.Width)
	return on.Fit(b.String())
}
