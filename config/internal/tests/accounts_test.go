package tests

import (
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func TestTheAccountSamplesAreAdmitted(t *testing.T) {
	var (
		c        api.Cluster
		database api.Database
		user     api.DatabaseUser
	)
	unmarshal(t, read(t, "samples/mysql_v1alpha1_cluster.yaml"), &c)
	unmarshal(t, read(t, "samples/database.yaml"), &database)
	unmarshal(t, read(t, "samples/database_user.yaml"), &user)
	errs := slices.Concat(validate.Database(&database, &c), validate.DatabaseUser(&user, &c))
	for plural, file := range map[string]string{"databases": "samples/database.yaml", "databaseusers": "samples/database_user.yaml"} {
		errs = append(errs, loadCRDOf(t, plural).update(t.Context(), nil, object(t, string(read(t, file))))...)
	}
	if len(errs) > 0 {
		t.Error(errs.ToAggregate())
	}
}

func TestTheCRDsKeepTheIdentityOfDatabasesAndUsers(t *testing.T) {
	const c1 = "cluster: {name: c1}"
	crds := map[string]crd{"Database": loadCRDOf(t, "databases"), "DatabaseUser": loadCRDOf(t, "databaseusers")}
	for _, tc := range []struct{ only, before, after, refusal string }{
		{before: c1, after: c1 + ", ensure: absent, reclaimPolicy: delete"},
		{before: c1, after: c1 + ", name: shop"},
		{before: c1, after: c1 + ", name: till", refusal: "spec.name"},
		{before: c1 + ", name: till", after: c1, refusal: "spec.name"},
		{before: c1, after: "cluster: {name: c2}", refusal: "spec.cluster"},
		{before: "cluster: {}", after: "cluster: {name: ''}, ensure: absent", refusal: "set name to a Cluster"},
		{only: "DatabaseUser", before: c1, after: c1 + ", host: '%'"},
		{only: "DatabaseUser", before: c1, after: c1 + ", host: localhost", refusal: "spec.host"},
	} {
		for kind, definition := range crds {
			if tc.only != "" && tc.only != kind {
				continue
			}
			with := func(spec string) map[string]any {
				return object(t, "{apiVersion: mysql.cnmsql.co/v1alpha1, kind: "+kind+", metadata: {name: shop}, spec: {"+spec+"}}")
			}
			err := definition.update(t.Context(), with(tc.before), with(tc.after)).ToAggregate()
			if (err == nil) != (tc.refusal == "") || err != nil && !strings.Contains(err.Error(), tc.refusal) {
				t.Errorf("%s from {%s} to {%s}: %v, want %q", kind, tc.before, tc.after, err, tc.refusal)
			}
		}
	}
}

// Removing a finalizer changes no spec, so it works without the operator.
func TestAccountWebhooksAreCalledOnlyForANewOrChangedSpec(t *testing.T) {
	all := of[*admissionv1.ValidatingWebhookConfiguration](t, build(t, "default"))[0].Webhooks
	for resource, path := range map[string]string{"databases": v1alpha1.PathValidateDatabase, "databaseusers": v1alpha1.PathValidateDatabaseUser} {
		n := slices.IndexFunc(all, func(w admissionv1.ValidatingWebhook) bool { return *w.ClientConfig.Service.Path == path })
		if n < 0 || !slices.Equal(all[n].Rules[0].Resources, []string{resource}) || !slices.Equal(all[n].MatchConditions, all[0].MatchConditions) {
			t.Errorf("no webhook calls %s for changed %s only", path, resource)
		}
	}
}
