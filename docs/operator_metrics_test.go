package docs

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	_ "cnmsql.co/operator/controllers" // registers its metrics
)

func TestTheDocumentListsTheCausesOfAPromotion(t *testing.T) {
	var causes []string
	for _, v := range clusterSchema(t).Properties["status"].Properties["primaryTransition"].Properties["cause"].Enum {
		causes = append(causes, strings.Trim(string(v.Raw), `"`))
	}
	text, err := os.ReadFile("primary.md")
	if err != nil {
		t.Fatal(err)
	}
	_, row, _ := strings.Cut(string(text), "| `cnmsql_promotions_total` |")
	_, listed, _ := strings.Cut(row, "`cause`: ")
	listed, _, _ = strings.Cut(listed, " |")
	in := strings.Split(listed, ", ")
	slices.Sort(in)
	if slices.Sort(causes); len(causes) == 0 || !slices.Equal(in, causes) {
		t.Errorf("primary.md lists %q, the CRD %q", in, causes)
	}
}

var (
	// A description is "Desc{fqName: "name", …, variableLabels: {a,b}}".
	operatorMetric = regexp.MustCompile(`fqName: "(cnmsql_\w+)".*variableLabels: \{(.*?)\}`)
	metricRow      = regexp.MustCompile("(?m)^\\| `(cnmsql_\\w+)` \\|(.*)$")
)

func TestTheDocumentListsTheOperatorsMetricsWithTheirLabelsAndNoOthers(t *testing.T) {
	raw, err := os.ReadFile("primary.md")
	if err != nil {
		t.Fatal(err)
	}
	more, err := os.ReadFile("metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	_, ofBackups, _ := strings.Cut(string(more), "\n### Backups\n")
	rows := map[string]string{}
	for _, row := range metricRow.FindAllStringSubmatch(string(raw)+ofBackups, -1) {
		rows[row[1]] = row[2]
	}
	descriptions := make(chan *prometheus.Desc, 10_000)
	registry, ok := metrics.Registry.(prometheus.Collector)
	if !ok {
		t.Fatal("the registry does not describe what it holds")
	}
	registry.Describe(descriptions)
	close(descriptions)
	if len(rows) == 0 {
		t.Fatal("primary.md lists no metrics")
	}
	for d := range descriptions {
		m := operatorMetric.FindStringSubmatch(d.String())
		if m == nil {
			continue
		}
		row, listed := rows[m[1]]
		if !listed {
			t.Errorf("neither primary.md nor metrics.md lists %s", m[1])
		}
		for label := range strings.SplitSeq(m[2], ",") {
			if label != "namespace" && label != "cluster" && !strings.Contains(row, "`"+label+"`") {
				t.Errorf("primary.md does not give the label %s of %s", label, m[1])
			}
		}
		delete(rows, m[1])
	}
	for name := range rows {
		t.Errorf("the documents list %s, which the operator does not have", name)
	}
}
