package doccheck

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/group"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/primary"
)

func TestTheRulesPageListsThePrimaryRulesInOrder(t *testing.T) {
	for block, list := range map[string][]primary.Rule{"rules": primary.Rules, "group rules": group.Rules} {
		rules := newTable("", "Code", "Name", "Action", "`status.phase`")
		for n, r := range list {
			rules.row(strconv.Itoa(n+1), codeList(r.Code), r.Name, r.Does, codeList(r.Phases...))
		}
		generated(t, "internals/rules.md", block, rules.String())
	}
}

func TestTheRulesPageListsTheSignsOfAFailedPrimary(t *testing.T) {
	signs := newTable("", "Source", "Observation", "Snapshot fields", "Conclusion")
	for n, s := range health.PrimarySigns {
		signs.row(strconv.Itoa(n+1), s.By, s.Seen, s.Field, s.Means)
	}
	generated(t, "internals/rules.md", "signs", signs.String())
}

func TestTheRulesPageListsTheElectionCriteria(t *testing.T) {
	eligibility := newTable("Verdict", "Until")
	listed := map[string]bool{}
	for _, check := range election.Bars() {
		if !listed[check.Verdict] {
			eligibility.row(check.Verdict, check.Ends)
		}
		listed[check.Verdict] = true
	}
	generated(t, "internals/rules.md", "eligibility", eligibility.String())

	var preferences strings.Builder
	for n, p := range election.Preferences {
		fmt.Fprintf(&preferences, "%d. %s\n", n+1, p.Says)
	}
	generated(t, "internals/rules.md", "preferences", preferences.String())

	durability := newTable("Check", "If not", "Reason", "Proceeds on")
	for _, h := range election.Holdbacks {
		durability.row(h.Asks, h.Waits, codeList(h.Reasons...), h.Ends)
	}
	generated(t, "internals/rules.md", "durability", durability.String())
}

func TestTheRulesPageListsTheReinitRulesInOrder(t *testing.T) {
	rules := newTable("", "Code", "Name", "The request", "Remedy")
	for n, r := range lifecycle.ReinitRules {
		result := "waits"
		if r.Refuses {
			result = "is refused"
		}
		rules.row(strconv.Itoa(n+1), codeList(r.Code), r.Name, result, r.Does)
	}
	generated(t, "internals/rules.md", "reinit rules", rules.String())
}

func TestTheRulesPageListsTheAutoReinitRulesInOrder(t *testing.T) {
	rules := newTable("", "Code", "Name", "State", "Remedy")
	for n, r := range lifecycle.AutoReinitRules {
		rules.row(strconv.Itoa(n+1), codeList(r.Code), r.Name, codeList(r.State), r.Does)
	}
	generated(t, "internals/rules.md", "automatic reinit rules", rules.String())
}
