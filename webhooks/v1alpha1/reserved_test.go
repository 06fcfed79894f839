package v1alpha1

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

func TestInternalNamesAreReserved(t *testing.T) {
	check := func(name string, want bool, path string, errs field.ErrorList) {
		if slices.ContainsFunc(errs, func(e *field.Error) bool { return e.Field == path }) != want {
			t.Errorf("%s as %s: %v", name, path, errs)
		}
	}
	bootstrap := func(method, key, name string) field.ErrorList {
		return validate.Cluster(decode([]byte(`{"spec":{"bootstrap":{"` + method + `":{"` + key + `":"` + name + `"}}}}`)))
	}
	job := protocol.RestoreJob{ID: "0123456789abcdef"}
	for name, want := range map[string]bool{
		"cnmsql_restore": true, "CNMSQL_Restore": true, "cnmsql_local": true, job.StagingDatabase(0): true, job.StagingDatabase(2): true,
		job.ReplacedDatabase(0): true, job.ReplacedDatabase(2): true, "cnmsql_restored": false,
	} {
		check(name, want, "spec.name", validate.Database(&api.Database{Spec: api.DatabaseSpec{Name: name}}, nil))
		check(name, want, "spec.into", validate.Restore(&api.Restore{Spec: api.RestoreSpec{Into: api.DatabaseName(name)}}))
		check(name, want, "spec.bootstrap.initdb.database", bootstrap("initdb", "database", name))
	}
	for name, want := range map[string]bool{"cnmsql_monitor": true, "mariadb.sys": true, "event_scheduler": true, "system user": true, "app": false} {
		check(name, want, "spec.bootstrap.initdb.owner", bootstrap("initdb", "owner", name))
		check(name, want, "spec.bootstrap.recovery.owner", bootstrap("recovery", "owner", name))
	}
	for privilege, want := range map[string]bool{"ALL": true, "DELETE": true, "select": false} {
		c := decode([]byte(`{"spec":{"managed":{"roles":[{"name":"a","privileges":[{"on":"cnmsql_restore.*","privileges":["` + privilege + `"]}]}]}}}`))
		check(privilege, want, "spec.managed.roles[0].privileges[0].on", validate.Roles(c)[0])
	}
}
