package tests

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

const (
	groupMode = `{spec: {replication: {mode: groupReplication}}}`
	nameA     = "aaaaaaaa-0000-4000-8000-000000000001"
	nameB     = "bbbbbbbb-0000-4000-8000-000000000002"
)

// The scale subresource passes no webhook, and the webhook may be down.
func TestTheCRDAloneGuardsAGroup(t *testing.T) {
	c := loadCRD(t)
	named := func(name string) string {
		return `{spec: {replication: {groupReplication: {groupName: ` + name + `}}}}`
	}
	recorded := `{status: {groupReplication: {groupName: ` + nameA + `}}}`
	const nameField = "spec.replication.groupReplication.groupName"
	for _, tc := range []struct {
		name          string
		before, after []string
		field, says   string
	}{
		{"nine instances", nil, []string{`{spec: {instances: 9}}`}, "", ""},
		{"no lease", nil, []string{`{spec: {enablePrimaryLease: false}}`}, "", ""},
		{"the name is recorded", nil, []string{recorded}, "", ""},
		{"the recorded name is written into the spec", []string{recorded}, []string{recorded, named(nameA)}, "", ""},
		{"ten instances", nil, []string{`{spec: {instances: 10}}`}, "spec.instances", "use 9 or fewer"},
		{"semi-sync", nil, []string{`{spec: {mysql: {semiSync: {enabled: true}}}}`}, "spec.mysql.semiSync.enabled", "remove mysql.semiSync"},
		{"minSyncReplicas", nil, []string{`{spec: {minSyncReplicas: 1}}`}, "spec.minSyncReplicas", "remove it"},
		{"maxSyncReplicas", nil, []string{`{spec: {maxSyncReplicas: 1}}`}, "spec.maxSyncReplicas", "remove it"},
		{"statements in the binary log", nil, []string{`{spec: {mysql: {binlogFormat: STATEMENT}}}`}, "spec.mysql.binlogFormat", "set it to ROW"},
		{"MariaDB", []string{`{spec: {flavor: mariadb}}`}, []string{`{spec: {flavor: mariadb}}`}, "spec.flavor", "needs MySQL"},
		{"another mode", nil, []string{`{spec: {replication: {mode: async}}}`}, "spec", "replication.mode is immutable"},
		{"a name that is no UUID", []string{named("shop")}, []string{named("shop")}, nameField, "must be a UUID"},
		{"another name", []string{named(nameA)}, []string{named(nameB)}, nameField, "is immutable"},
		{"another name than the recorded one", []string{recorded}, []string{recorded, named(nameB)}, nameField, "is immutable"},
		{"the name is removed", []string{recorded, named(nameA)}, []string{recorded}, nameField, "is immutable"},
		{"the status is removed", []string{recorded}, nil, "status.groupReplication.groupName", "is set once"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			group := func(more []string) map[string]any { return manifest(t, append([]string{groupMode}, more...)...) }
			errs := c.update(t.Context(), group(tc.before), group(tc.after))
			says := func(e *field.Error) bool { return e.Field == tc.field && strings.Contains(e.Detail, tc.says) }
			if tc.field == "" && len(errs) > 0 || tc.field != "" && (len(errs) != 1 || !slices.ContainsFunc(errs, says)) {
				t.Errorf("%v, want only %q: %q", errs.ToAggregate(), tc.field, tc.says)
			}
		})
	}
}
