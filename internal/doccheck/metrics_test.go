package doccheck

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	_ "cnmsql.co/operator/controllers" // registers the operator's metrics
	"cnmsql.co/operator/instance/control"
)

// descFields matches Desc.String, which is the only way to read a Desc.
var descFields = regexp.MustCompile(`fqName: "(cnmsql_\w+)", help: ("(?:[^"\\]|\\.)*").*variableLabels: \{(.*?)\}`)

// metricsTable lists a collector's cnmsql_ metrics by name.
func metricsTable(t *testing.T, collector prometheus.Collector) string {
	t.Helper()
	descs := make(chan *prometheus.Desc)
	go func() {
		collector.Describe(descs)
		close(descs)
	}()
	var found [][]string
	for d := range descs {
		if m := descFields.FindStringSubmatch(d.String()); m != nil {
			found = append(found, m[1:])
		}
	}
	if len(found) == 0 {
		t.Fatal("the collector describes no cnmsql_ metric")
	}
	slices.SortFunc(found, slices.Compare)
	out := newTable("Metric", "Labels", "Meaning")
	for _, m := range found {
		help, err := strconv.Unquote(m[1])
		if err != nil {
			t.Fatal(err)
		}
		labels := strings.FieldsFunc(m[2], func(r rune) bool { return r == ',' })
		labels = slices.DeleteFunc(labels, func(l string) bool { return l == "namespace" || l == "cluster" })
		out.row(codeList(m[0]), codeList(labels...), help)
	}
	return out.String()
}

func TestTheMetricsPageListsTheInstanceMetrics(t *testing.T) {
	generated(t, "reference/metrics.md", "instance metrics", metricsTable(t, control.Reported(nil)))
}

func TestTheMetricsPageListsTheOperatorMetrics(t *testing.T) {
	registry, ok := metrics.Registry.(prometheus.Collector)
	if !ok {
		t.Fatal("the registry cannot describe its metrics")
	}
	generated(t, "reference/metrics.md", "operator metrics", metricsTable(t, registry))
}

func TestTheMetricsPageListsThePromotionCauses(t *testing.T) {
	var causes []string
	for _, v := range clusterSchema(t).Properties["status"].Properties["primaryTransition"].Properties["cause"].Enum {
		causes = append(causes, strings.Trim(string(v.Raw), `"`))
	}
	if len(causes) == 0 {
		t.Fatal("the CRD lists no causes")
	}
	generated(t, "reference/metrics.md", "causes", codeList(causes...)+"\n")
}
