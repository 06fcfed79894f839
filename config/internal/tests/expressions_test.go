package tests

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/VictoriaMetrics/metricsql"
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	_ "cnmsql.co/operator/controllers" // registers its metrics
	"cnmsql.co/operator/instance/control"
)

// metricSet is every metric that an expression may name, each with its own labels.
type metricSet map[string][]string

// target are the labels of every scrape target, after the relabelling of the two monitors.
var target = []string{"namespace", "cluster", "instance", "job", "pod"}

// elsewhere are metrics from other sources: Prometheus itself. Kubernetes metrics would be listed here too.
var elsewhere = []string{"up"}

var description = regexp.MustCompile(`fqName: "([^"]+)".*variableLabels: \{([^}]*)\}`)

// knownMetrics are those that the code describes, and mysqld's own as recorded from a real server.
func knownMetrics(t *testing.T) metricSet {
	t.Helper()
	operator, ok := metrics.Registry.(prometheus.Collector)
	if !ok {
		t.Fatal("the registry does not describe what it holds")
	}
	all := metricSet{}
	for _, c := range []prometheus.Collector{operator, control.Reported(nil)} {
		described := make(chan *prometheus.Desc, 10_000)
		c.Describe(described)
		close(described)
		for d := range described {
			found := description.FindStringSubmatch(d.String())
			if found == nil {
				t.Fatalf("not understood: %s", d)
			}
			all[found[1]] = strings.FieldsFunc(found[2], func(r rune) bool { return r == ',' })
		}
	}
	own := strings.Fields(string(read(t, "../instance/monitoring/testdata/names.txt")))
	for _, name := range append(own, elsewhere...) {
		all[name] = nil
	}
	for _, name := range []string{"cnmsql_instance_role", "cnmsql_cluster_ready", "controller_runtime_reconcile_errors_total", "mysql_up"} {
		if _, is := all[name]; !is {
			t.Fatalf("%s is not known: the test may be checking nothing", name)
		}
	}
	return all
}

// functions are the allowed functions. true marks those for which Prometheus requires a range vector.
var functions = map[string]bool{
	"sum": false, "max": false, "min": false, "absent": false, "vector": false, "time": false,
	"rate": true, "increase": true, "changes": true, "predict_linear": true, "max_over_time": true,
}

func parse(t *testing.T, expression string) metricsql.Expr {
	t.Helper()
	e, err := metricsql.Parse(expression)
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	return e
}

// check finds unknown names, and syntax that only MetricsQL understands.
func (m metricSet) check(t *testing.T, e metricsql.Expr) {
	t.Helper()
	windows, lookingBack, named := 0, 0, 0
	metricsql.VisitAll(e, func(part metricsql.Expr) {
		switch p := part.(type) {
		case *metricsql.MetricExpr:
			named++
			m.checkSelector(t, p)
		case *metricsql.RollupExpr:
			windows++
			if p.Window == nil || p.Offset != nil || p.Step != nil || p.At != nil {
				t.Errorf("%s is not valid PromQL", p.AppendString(nil))
			}
		case *metricsql.FuncExpr:
			back, allowed := functions[p.Name]
			if !allowed {
				t.Errorf("the function %s", p.Name)
			}
			if back {
				lookingBack++
			}
		case *metricsql.AggrFuncExpr:
			if _, allowed := functions[p.Name]; !allowed || p.Limit != 0 {
				t.Errorf("the aggregation %s", p.AppendString(nil))
			}
		}
	})
	if named == 0 || windows != lookingBack {
		t.Errorf("%s: %d metrics, %d windows for %d functions that look back", e.AppendString(nil), named, windows, lookingBack)
	}
}

func (m metricSet) checkSelector(t *testing.T, e *metricsql.MetricExpr) {
	t.Helper()
	name := metric(e)
	own, is := m[name]
	if !is {
		t.Errorf("there is no metric %q", name)
	}
	for _, alternative := range e.LabelFilterss {
		for _, f := range alternative {
			if f.Label != "__name__" && !slices.Contains(target, f.Label) && !slices.Contains(own, f.Label) && !strings.HasPrefix(name, "mysql_") {
				t.Errorf("%s has no label %s", name, f.Label)
			}
		}
	}
}

// metric is the name in a selector.
func metric(e *metricsql.MetricExpr) string {
	for _, alternative := range e.LabelFilterss {
		for _, f := range alternative {
			if f.Label == "__name__" && !f.IsNegative && !f.IsRegexp {
				return f.Value
			}
		}
	}
	return ""
}

// labels returns the labels of an expression's result.
func (m metricSet) labels(e metricsql.Expr) []string {
	switch p := e.(type) {
	case *metricsql.MetricExpr:
		return append(slices.Clone(target), m[metric(p)]...)
	case *metricsql.RollupExpr:
		return m.labels(p.Expr)
	case *metricsql.AggrFuncExpr:
		return p.Modifier.Args // the labels of by, which every aggregation must have
	case *metricsql.FuncExpr:
		if p.Name == "absent" {
			return nil
		}
		return m.labels(p.Args[0])
	case *metricsql.BinaryOpExpr:
		if f, is := p.Left.(*metricsql.FuncExpr); is && f.Name == "time" {
			return m.labels(p.Right)
		}
		return m.labels(p.Left)
	}
	return nil
}

// Checks that find nothing must be able to fail.
func TestExpressionChecksDetectErrors(t *testing.T) {
	known := knownMetrics(t)
	if got, want := known.labels(parse(t, `sum by (namespace) (rate(cnmsql_promotions_total[5m])) > 0`)), []string{"namespace"}; !slices.Equal(got, want) {
		t.Errorf("labels %v, want %v", got, want)
	}
	if got := known.labels(parse(t, `cnmsql_instance_volume_available_bytes / cnmsql_instance_volume_size_bytes < 0.1`)); !slices.Contains(got, "volume") {
		t.Errorf("labels %v", got)
	}
	if got := metric(parse(t, `foo{a="b"}`).(*metricsql.MetricExpr)); got != "foo" {
		t.Errorf("the metric %q", got)
	}
	if _, is := known["mysql_global_status_no_such_thing"]; is {
		t.Error("anything is known")
	}
}
