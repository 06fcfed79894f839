package tests

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
)

// dashboard holds the relevant parts of a Grafana dashboard.
type dashboard struct {
	UID, Title string
	Panels     []struct {
		ID                       int
		Type, Title, Description string
		GridPos                  struct{ X, Y, W, H int }
		Targets                  []struct{ Expr string }
	}
	Templating struct {
		List []struct{ Name, Type, Definition string }
	}
	Annotations struct {
		List []struct{ Name, Expr string }
	}
}

func loadDashboard(t *testing.T) dashboard {
	t.Helper()
	m := loadMonitoring(t).dashboard
	if m.Labels["grafana_dashboard"] != "1" || len(m.Data) != 1 {
		t.Fatalf("Grafana's sidecar does not find it: %v, %d files", m.Labels, len(m.Data))
	}
	var d dashboard
	if err := json.Unmarshal([]byte(m.Data["cnmsql.json"]), &d); err != nil || d.UID == "" || len(d.Panels) == 0 {
		t.Fatalf("%q with %d panels, %v", d.Title, len(d.Panels), err)
	}
	return d
}

// filled is an expression as Grafana sends it.
func filled(expression string) string {
	return strings.ReplaceAll(expression, "$__rate_interval", "5m")
}

var labelValues = regexp.MustCompile(`^label_values\((.*), ([a-z]+)\)$`)

func TestDashboardQueriesExistingMetrics(t *testing.T) {
	known, d := knownMetrics(t), loadDashboard(t)
	for _, p := range d.Panels {
		t.Run(p.Title, func(t *testing.T) {
			if (len(p.Targets) == 0) != (p.Type == "row") {
				t.Errorf("%d expressions", len(p.Targets))
			}
			for _, x := range p.Targets {
				known.check(t, parse(t, filled(x.Expr)))
				if strings.Contains(x.Expr, "{") && !strings.Contains(x.Expr, `namespace="$namespace", cluster="$cluster"`) {
					t.Errorf("it is not about the chosen Cluster: %s", x.Expr)
				}
			}
		})
	}
	for _, a := range d.Annotations.List {
		known.check(t, parse(t, filled(a.Expr)))
	}
	for _, v := range d.Templating.List {
		if v.Type != "query" {
			continue
		}
		found := labelValues.FindStringSubmatch(v.Definition)
		if found == nil {
			t.Errorf("the variable %s is %s", v.Name, v.Definition)
			continue
		}
		known.check(t, parse(t, found[1]))
	}
}

func TestThePanelsOfTheDashboardExplainThemselvesAndDoNotOverlap(t *testing.T) {
	taken, ids := map[[2]int]string{}, map[int]bool{}
	for _, p := range loadDashboard(t).Panels {
		if p.Title == "" || p.Description == "" && p.Type != "row" || ids[p.ID] {
			t.Errorf("panel %d %q: %q", p.ID, p.Title, p.Description)
		}
		ids[p.ID] = true
		if p.GridPos.X+p.GridPos.W > 24 {
			t.Errorf("%s is wider than the page", p.Title)
		}
		for x := range p.GridPos.W {
			for y := range p.GridPos.H {
				at := [2]int{p.GridPos.X + x, p.GridPos.Y + y}
				if other := taken[at]; other != "" {
					t.Fatalf("%s and %s overlap", p.Title, other)
				}
				taken[at] = p.Title
			}
		}
	}
}
