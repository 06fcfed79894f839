package validate_test

import (
	"testing"

	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func restoreOf(t *testing.T, spec string) *api.Restore {
	t.Helper()
	r := &api.Restore{}
	if err := yaml.UnmarshalStrict([]byte("{cluster: {name: shop}, "+spec+"}"), &r.Spec); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRestoreIsRefusedWithTheField(t *testing.T) {
	const orders = "tables: [{database: app, name: orders}]"
	for spec, field := range map[string]string{
		orders + ", into: copy": "",
		"tables: [{database: 'a.`b', name: mysql}, {database: '100%', name: mysql}]": "",
		"into: copy": "spec.tables",
		"databases: [MySQL, heartbeat, cnmsql_restored]":                      "",
		"databases: [app], replace: true, exact: true":                        "",
		"databases: [app], exact: true":                                       "spec.replace",
		"databases: [app], replace: true, exact: true, into: copy":            "spec.into",
		orders + ", replace: true, exact: true":                               "spec.tables",
		"databases: [app], replace: true, exact: true, skipUnsupported: true": "spec.skipUnsupported",
		"databases: [mysql]":                                                  "spec.databases[0]",
		"databases: [app, app]":                                               "spec.databases[1]",
		"tables: [{database: sys, name: t}]":                                  "spec.tables[0].database",
		"tables: [{database: app, name: 't '}]":                               "spec.tables[0].name",
		"tables: [{database: app, name: 😀}]":                                  "spec.tables[0].name",
		orders + ", into: cnmsql_restore":                                     "spec.into",
		orders + ", databases: [app]":                                         "spec.tables[0]",
		"tables: [{database: a, name: t}, {database: a, name: t}]":            "spec.tables[1]",
		"tables: [{database: a, name: t}, {database: b, name: t}], into: c":   "spec.tables[1]",
		orders + ", backup: {name: b}, source: s":                             "spec.source",
		orders + ", backup: {name: b}, backupID: x":                           "spec.backupID",
		orders + ", recoveryTarget: {targetTime: yesterday}":                  "spec.recoveryTarget",
		orders + ", jobTemplate: {priorityClassName: Not_A_Name}":             "spec.jobTemplate.priorityClassName",
	} {
		errs := validate.Restore(restoreOf(t, spec))
		if field == "" && len(errs) > 0 || field != "" && (len(errs) != 1 || errs[0].Field != field) {
			t.Errorf("%s: want an error about %q, got %v", spec, field, errs)
		}
	}
}

func TestRestoreSpecIsImmutable(t *testing.T) {
	before := restoreOf(t, "databases: [app]")
	if len(validate.RestoreChange(before, before.DeepCopy())) != 0 || len(validate.RestoreChange(before, restoreOf(t, "databases: [app], replace: true"))) != 1 {
		t.Error("only a changed spec must be refused")
	}
}

func TestReplacingADatabaseWithoutExactGetsAWarning(t *testing.T) {
	for rest, want := range map[string]int{"replace: true": 1, "replace: true, exact: true": 0, "replace: true, into: copy": 0, "replace: false": 0} {
		if got := validate.RestoreAdvice(restoreOf(t, "databases: [app], backupID: b1, "+rest)); len(got) != want {
			t.Errorf("%s: got the warnings %q, want %d", rest, got, want)
		}
	}
}

func TestReplacingNeedsATarget(t *testing.T) {
	for rest, want := range map[string]int{"replace: true": 1, "replace: true, recoveryTarget: {}": 0, "replace: true, backupID: b1": 0, "into: copy": 0} {
		if got := validate.CreateRestore(restoreOf(t, "databases: [app], "+rest)); len(got) != want {
			t.Errorf("%s: got the errors %v, want %d", rest, got, want)
		}
	}
}
