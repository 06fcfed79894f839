package tests

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"text/template"
)

// sections returns the text under each alert's heading on a page of the manual.
func sections(t *testing.T, page string) map[string]string {
	t.Helper()
	out := map[string]string{}
	all := string(read(t, "../docs/"+page))
	alerts := all[max(0, strings.Index(all, "\n## Alerts\n")):]
	for _, part := range strings.Split(alerts, "\n### ")[1:] {
		name, text, _ := strings.Cut(part, "\n")
		out[name], _, _ = strings.Cut(text, "\n## ")
	}
	return out
}

func TestEachAlertIsCompleteAndHasASection(t *testing.T) {
	known := knownMetrics(t)
	left := sections(t, "troubleshooting.md")
	seen := map[string]bool{}
	for _, group := range loadMonitoring(t).alerts.Spec.Groups {
		for _, rule := range group.Rules {
			name := rule.Alert
			t.Run(name, func(t *testing.T) {
				if seen[name] || !strings.HasPrefix(name, "Cnmsql") {
					t.Error("the name must be unique and start with Cnmsql")
				}
				seen[name] = true
				if rule.For == nil {
					t.Error("the field for is missing")
				}
				if severity := rule.Labels["severity"]; !slices.Contains([]string{"critical", "warning", "info"}, severity) {
					t.Errorf("severity %q", severity)
				}
				e := parse(t, rule.Expr.String())
				known.check(t, e)
				for _, text := range []string{"summary", "description"} {
					render(t, rule.Annotations[text], known.labels(e))
				}
				if strings.TrimSpace(left[name]) == "" {
					t.Error("docs/troubleshooting.md has no section for it")
				}
				delete(left, name)
			})
		}
	}
	for name := range left {
		t.Errorf("docs/troubleshooting.md has a section %s, and there is no such alert", name)
	}
	if len(seen) < 20 {
		t.Errorf("%d alerts", len(seen))
	}
}

func TestRunbookLinksPointToHeadingsInTheRepository(t *testing.T) {
	rules, _ := loadAlerts(t)
	for _, rule := range rules {
		link := rule.Annotations["runbook_url"]
		relative, isURL := strings.CutPrefix(link, "https://cnmsql.co/operator/")
		if !isURL {
			t.Errorf("%s does not start with the base URL", link)
		}
		path, anchor, _ := strings.Cut(relative, "#")
		// GitHub's anchor for a heading of one word is that word in lower case.
		if anchor != strings.ToLower(rule.Alert) || !strings.Contains(string(read(t, "../"+path)), "# "+rule.Alert+"\n") {
			t.Errorf("%s does not point to a heading %s", link, rule.Alert)
		}
	}
}

// render checks that an annotation's template uses only the given labels.
func render(t *testing.T, text string, labels []string) {
	t.Helper()
	values := map[string]string{}
	for _, l := range labels {
		values[l] = "<" + l + ">"
	}
	human := func(any) string { return "" }
	parsed, err := template.New("").Option("missingkey=error").
		Funcs(template.FuncMap{"humanizeDuration": human, "humanizePercentage": human}).
		Parse("{{$labels := .Labels}}{{$value := .Value}}" + text)
	if err != nil {
		t.Errorf("%q: %v", text, err)
		return
	}
	var b bytes.Buffer
	if err := parsed.Execute(&b, map[string]any{"Labels": values, "Value": 1.0}); err != nil || b.Len() == 0 {
		t.Errorf("%q with the labels %v: %v", text, labels, err)
	}
}

// Installed alert rules of earlier releases link to docs/alerts.md. Alerts added since then need no section there.
func TestReleasedRunbookURLsLinkToTheRunbook(t *testing.T) {
	const releasedAlerts = 37
	forwarded := sections(t, "alerts.md")
	if len(forwarded) != releasedAlerts {
		t.Errorf("docs/alerts.md has %d sections, want %d", len(forwarded), releasedAlerts)
	}
	for name, text := range forwarded {
		if !strings.Contains(text, "(troubleshooting.md#"+strings.ToLower(name)+")") {
			t.Errorf("the section %s does not link to its runbook", name)
		}
	}
}
