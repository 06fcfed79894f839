package tests

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// alertCases are one alert's entry in testdata/alert_cases.yaml, whose header describes the fields.
type alertCases struct {
	Step  metav1.Duration
	Cases []alertCase
}

type alertCase struct {
	Name     string
	FiresAt  *metav1.Duration
	Instance string
	Series   map[string]string
}

// The parts of promtool's unit test format that are used.
type (
	promtoolFile struct {
		RuleFiles []string       `json:"rule_files"`
		Interval  string         `json:"evaluation_interval"`
		Tests     []promtoolTest `json:"tests"`
	}
	promtoolTest struct {
		Name     string           `json:"name"`
		Interval string           `json:"interval"`
		Series   []promtoolSeries `json:"input_series"`
		Queries  []promtoolQuery  `json:"promql_expr_test"`
	}
	promtoolSeries struct {
		Series string `json:"series"`
		Values string `json:"values"`
	}
	promtoolQuery struct {
		Expr    string           `json:"expr"`
		Time    string           `json:"eval_time"`
		Samples []promtoolSample `json:"exp_samples"`
	}
	promtoolSample struct {
		Labels string  `json:"labels"`
		Value  float64 `json:"value"`
	}
)

func loadAlerts(t *testing.T) ([]monitoring.Rule, map[string]alertCases) {
	t.Helper()
	var cases map[string]alertCases
	if err := yaml.UnmarshalStrict(read(t, "testdata/alert_cases.yaml"), &cases); err != nil {
		t.Fatal(err)
	}
	var rules []monitoring.Rule
	for _, group := range loadMonitoring(t).alerts.Spec.Groups {
		rules = append(rules, group.Rules...)
	}
	return rules, cases
}

func TestEachAlertHasAFiringAndASilentCase(t *testing.T) {
	rules, all := loadAlerts(t)
	for _, rule := range rules {
		cases := all[rule.Alert].Cases
		fires := slices.ContainsFunc(cases, func(c alertCase) bool { return c.FiresAt != nil })
		silent := slices.ContainsFunc(cases, func(c alertCase) bool { return c.FiresAt == nil })
		if !fires || !silent {
			t.Errorf("%s in testdata/alert_cases.yaml: firing case %t, silent case %t", rule.Alert, fires, silent)
		}
		delete(all, rule.Alert)
	}
	for name := range all {
		t.Errorf("testdata/alert_cases.yaml has cases for %s, which is not an alert", name)
	}
}

func TestAlertsInPrometheus(t *testing.T) {
	promtool := os.Getenv("CNMSQL_PROMTOOL")
	if promtool == "" {
		t.Skip("CNMSQL_PROMTOOL is not set; make test-alerts sets it")
	}
	rules, all := loadAlerts(t)
	for _, rule := range rules {
		t.Run(rule.Alert, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			writeYAML(t, filepath.Join(dir, "rules.yaml"), monitoring.PrometheusRuleSpec{
				Groups: []monitoring.RuleGroup{{Name: "alert", Rules: []monitoring.Rule{rule}}},
			})
			writeYAML(t, filepath.Join(dir, "test.yaml"), all[rule.Alert].file("rules.yaml"))
			if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

func writeYAML(t *testing.T, path string, value any) {
	t.Helper()
	raw, err := yaml.Marshal(value)
	if err == nil {
		err = os.WriteFile(path, raw, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// file translates the cases. It queries the series ALERTS, because promtool's alert_rule_test would need a copy of
// every annotation.
func (a alertCases) file(rules string) promtoolFile {
	step := cmp.Or(a.Step.Duration, time.Minute)
	var end time.Duration
	for _, c := range a.Cases {
		if c.FiresAt != nil {
			end = max(end, c.FiresAt.Duration+15*step)
		}
	}
	silentUntil := func(at time.Duration) promtoolQuery {
		return promtoolQuery{Expr: `count_over_time(ALERTS{alertstate="firing"}[1y])`, Time: promDuration(at)}
	}
	file := promtoolFile{RuleFiles: []string{rules}, Interval: promDuration(step)}
	for _, c := range a.Cases {
		test := promtoolTest{Name: c.Name, Interval: promDuration(step), Series: c.input(int(end / step))}
		if c.FiresAt == nil {
			test.Queries = append(test.Queries, silentUntil(end))
		} else {
			labels := "{}"
			if c.Instance != "" {
				labels = fmt.Sprintf("{instance=%q}", c.Instance)
			}
			test.Queries = append(test.Queries, promtoolQuery{
				Expr: `count by (instance) (ALERTS{alertstate="firing"})`, Time: promDuration(c.FiresAt.Duration),
				Samples: []promtoolSample{{Labels: labels, Value: 1}},
			})
			if c.FiresAt.Duration > 0 {
				test.Queries = append(test.Queries, silentUntil(c.FiresAt.Duration-step))
			}
		}
		file.Tests = append(file.Tests, test)
	}
	return file
}

// input adds the default labels to each series, and repeats a final plain number for the given steps.
func (c alertCase) input(steps int) []promtoolSeries {
	var out []promtoolSeries
	for series, values := range c.Series {
		if !strings.Contains(series, "namespace=") {
			name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
			series = fmt.Sprintf(`%s{namespace="shop",cluster="db",%s}`, name, labels)
		}
		if _, err := strconv.ParseFloat(values[strings.LastIndex(values, " ")+1:], 64); err == nil {
			values += "+0x" + strconv.Itoa(steps)
		}
		out = append(out, promtoolSeries{Series: series, Values: values})
	}
	return out
}

func promDuration(d time.Duration) string { return fmt.Sprintf("%ds", int64(d.Seconds())) }
