package config

import (
	"maps"
	"slices"
	"testing"

	"github.com/VictoriaMetrics/metricsql"
)

// scrape is what the instances of one Cluster say: by metric, then by instance.
type scrape map[string]map[string]float64

// holds are the instances for which an expression has a value, as far as alerts about one Cluster need to be understood.
func (s scrape) holds(t *testing.T, e metricsql.Expr) map[string]float64 {
	t.Helper()
	if m, is := e.(*metricsql.MetricExpr); is {
		name := metric(m)
		for _, f := range m.LabelFilterss[0][1:] {
			name += " " + f.Value
		}
		return maps.Clone(s[name])
	}
	if a, is := e.(*metricsql.AggrFuncExpr); is && a.Name == "max" {
		if values := slices.Collect(maps.Values(s.holds(t, a.Args[0]))); len(values) > 0 {
			return map[string]float64{wholeCluster: slices.Max(values)}
		}
		return nil
	}
	b, is := e.(*metricsql.BinaryOpExpr)
	if !is {
		t.Fatalf("%s is not understood", e.AppendString(nil))
	}
	left := s.holds(t, b.Left)
	if n, is := b.Right.(*metricsql.NumberExpr); is {
		return compute(t, left, b.Op, n.N)
	}
	right := s.holds(t, b.Right)
	if !slices.Contains([]string{"and", "unless", "or"}, b.Op) {
		return compute(t, left, b.Op, right[wholeCluster])
	}
	there := func(instance string, _ float64) bool {
		_, same := right[instance]
		return same || len(right) > 0 && b.GroupModifier.Op == "on" && !slices.Contains(b.GroupModifier.Args, "instance")
	}
	switch b.Op {
	case "and":
		maps.DeleteFunc(left, func(i string, v float64) bool { return !there(i, v) })
	case "unless":
		maps.DeleteFunc(left, there)
	case "or":
		maps.Copy(right, left)
		return right
	}
	return left
}

// wholeCluster is the key of a series without an instance.
const wholeCluster = ""

// compute applies arithmetic or a comparison to each series.
func compute(t *testing.T, series map[string]float64, op string, n float64) map[string]float64 {
	t.Helper()
	out := map[string]float64{}
	for key, v := range series {
		result, arithmetic := map[string]float64{"-": v - n, "*": v * n}[op]
		keep, comparison := map[string]bool{">": v > n, "<": v < n, "<=": v <= n, "==": v == n}[op]
		switch {
		case arithmetic:
			out[key] = result
		case !comparison:
			t.Fatalf("%s is not understood", op)
		case keep:
			out[key] = v
		}
	}
	return out
}

func alert(t *testing.T, name string) metricsql.Expr {
	t.Helper()
	for _, group := range loadMonitoring(t).alerts.Spec.Groups {
		for _, rule := range group.Rules {
			if rule.Alert == name {
				return parse(t, rule.Expr.String())
			}
		}
	}
	t.Fatalf("there is no alert %s", name)
	return nil
}

func TestAReplicaIsBehindOnlyWhileThePrimaryStamps(t *testing.T) {
	e := alert(t, "CnmsqlReplicaBehind")
	for _, tc := range []struct {
		name                            string
		writable, waiting, failing, lag float64
		fires                           []string
	}{
		{"one replica is behind", 1, 0.002, 0, 0.5, []string{"c1-3"}},
		{"nobody is writable", 0, 0, 0, 300, nil},
		{"stamps wait for acknowledgements", 1, 300, 0, 300, nil},
		{"stamps cannot be written", 1, 0, 1, 300, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := scrape{
				"cnmsql_replication_lag_seconds":            {"c1-2": tc.lag, "c1-3": 300},
				"cnmsql_instance_writable":                  {"c1-1": tc.writable, "c1-2": 0, "c1-3": 0},
				"cnmsql_instance_heartbeat_waiting_seconds": {"c1-1": tc.waiting},
				"cnmsql_instance_heartbeat_failing":         {"c1-1": tc.failing},
			}.holds(t, e)
			if names := slices.Sorted(maps.Keys(got)); !slices.Equal(names, tc.fires) {
				t.Errorf("it fires for %v, want %v", names, tc.fires)
			}
		})
	}
}

func TestGroupAlertsFireOnlyWhenAMajorityIsLostOrAtRisk(t *testing.T) {
	lost, atRisk := alert(t, "CnmsqlGroupQuorumLost"), alert(t, "CnmsqlGroupToleratesNoFailure")
	for _, tc := range []struct {
		name                                          string
		instances, bootstrapped, quorum, view, online float64
		lost, atRisk                                  bool
	}{
		{"three of three", 3, 1, 1, 3, 3, false, false},
		{"one of three is expelled", 3, 1, 1, 2, 2, false, true},
		{"one of three is recovering", 3, 1, 1, 3, 2, false, true},
		{"two of five are expelled", 5, 1, 1, 3, 3, false, false},
		{"two of five are unreachable", 5, 1, 1, 5, 3, false, true},
		{"one of four is unreachable", 4, 1, 1, 4, 3, false, true},
		{"a single instance", 1, 1, 1, 1, 1, false, false},
		{"no quorum", 3, 1, 0, 0, 0, true, false},
		{"before the first start", 3, 0, 0, 0, 0, false, false},
		{"hibernated", 0, 1, 0, 0, 0, false, false},
	} {
		s := scrape{
			"cnmsql_cluster_instances":         {wholeCluster: tc.instances},
			"cnmsql_cluster_gr_bootstrapped":   {wholeCluster: tc.bootstrapped},
			"cnmsql_cluster_gr_has_quorum":     {wholeCluster: tc.quorum},
			"cnmsql_cluster_gr_view_size":      {wholeCluster: tc.view},
			"cnmsql_cluster_gr_members ONLINE": {wholeCluster: tc.online},
		}
		if a, b := len(s.holds(t, lost)) > 0, len(s.holds(t, atRisk)) > 0; a != tc.lost || b != tc.atRisk {
			t.Errorf("%s: quorum lost %t, no tolerance %t", tc.name, a, b)
		}
	}
	async := scrape{"cnmsql_cluster_instances": {wholeCluster: 3}}
	if len(async.holds(t, lost))+len(async.holds(t, atRisk)) > 0 {
		t.Error("an alert fires for an asynchronous Cluster")
	}
}
