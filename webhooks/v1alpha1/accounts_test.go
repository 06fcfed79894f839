package v1alpha1

import (
	"context"
	"errors"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// flavors has a Cluster of each name, and fails for other names.
type flavors struct {
	client.Reader
	byName map[string]api.Flavor
}

func (f flavors) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	c, isCluster := o.(*api.Cluster)
	if c.Spec.Flavor = f.byName[key.Name]; !isCluster || c.Spec.Flavor == "" {
		return errors.New("connection refused")
	}
	c.Name = key.Name
	return nil
}

func twoClusters() flavors {
	return flavors{byName: map[string]api.Flavor{"c1": api.FlavorMySQL, "maria": api.FlavorMariaDB}}
}

func TestADatabaseUserIsValidatedAgainstItsClusterIfThatCanBeRead(t *testing.T) {
	const (
		password = ", passwordSecret: {name: pw, key: password}"
		revokes  = password + ", grants: [{privileges: [SELECT], on: '*.*'}], revokes: [{privileges: [SELECT], on: mysql.*}]"
		super    = ofC1 + password + ", grants: [{privileges: [SUPER]}]"
	)
	for _, r := range []review{
		{after: ofC1 + revokes},
		{after: "cluster: {name: maria}" + revokes, refusal: `DatabaseUser.mysql.cnmsql.co "b" is invalid: spec.revokes`},
		{after: "cluster: {name: unknown}" + revokes},
		{after: "cluster: {name: unknown}"},
		{after: "cluster: {name: unknown}, name: ca", refusal: "set passwordSecret"},
		{before: ofC1 + password, after: super, refusal: "spec.grants[0].privileges"},
		{before: super + ", reclaimPolicy: delete", after: super + ", reclaimPolicy: retain"},
		{before: super, after: ofC1 + password + ", grants: [{privileges: [SUPER]}, {privileges: [FILE]}]", refusal: "spec.grants[1].privileges"},
	} {
		r.check(t, databaseUserValidation(scheme(t), twoClusters()), "DatabaseUser")
	}
}

func TestADatabaseIsValidated(t *testing.T) {
	for _, r := range []review{
		{after: ofC1},
		{after: ofC1 + ", name: mysql", refusal: `Database.mysql.cnmsql.co "b" is invalid: spec.name`},
		{before: ofC1, after: ofC1 + ", users: [{name: app, passwordSecret: {name: pw, key: password}}]", refusal: "application account"},
	} {
		r.check(t, databaseValidation(scheme(t), twoClusters()), "Database")
	}
}

func TestAClusterWithAnInvalidRoleIsRefused(t *testing.T) {
	const spec = "instances: 1, storage: {size: 1Gi}, managed: {roles: [{name: root}]}"
	review{after: spec, refusal: "spec.managed.roles[0].name"}.check(t, validation(scheme(t)), "Cluster")
}

func TestAGrantWithoutATargetIsRefusedWhereItWouldMeanTheWholeServer(t *testing.T) {
	const (
		bare   = "{privileges: [SELECT]}"
		user   = ofC1 + ", grants: [" + bare + "]"
		roles  = "instances: 1, storage: {size: 1Gi}, resources: {limits: {memory: 2Gi}}, managed: {roles: [{name: ann, privileges: [" + bare + "]}"
		remedy = `.on: Required value: name the target, as in "on": "app.*"`
	)
	for _, r := range []review{
		{after: user, refusal: "spec.grants[0]" + remedy},
		{after: user + ", ensure: absent"},
		{before: user, after: user + ", reclaimPolicy: delete"},
		{before: user, after: ofC1 + ", grants: [{privileges: [SELECT, INSERT]}]", refusal: "spec.grants[0]" + remedy},
	} {
		r.check(t, databaseUserValidation(scheme(t), twoClusters()), "DatabaseUser")
	}
	review{after: ofC1 + ", users: [{name: ann, grants: [" + bare + "]}]"}.check(t, databaseValidation(scheme(t), twoClusters()), "Database")
	for _, r := range []review{
		{after: roles + "]}", refusal: "spec.managed.roles[0].privileges[0]" + remedy},
		{before: roles + "]}", after: roles + "]}, description: changed"},
		{before: roles + "]}", after: roles + ", {name: bob, privileges: [" + bare + "]}]}", refusal: "spec.managed.roles[1].privileges[0]" + remedy},
		{before: roles + "]}", after: roles + ", {name: bob, privileges: [{privileges: [ALL], on: '*.*'}]}]}", warning: "bob can read every account's password hash"},
	} {
		r.check(t, validation(scheme(t)), "Cluster")
	}
}

func TestAGrantThatIncludesThePasswordHashesSaysSoOnce(t *testing.T) {
	const all = "grants: [{privileges: [select], on: '*.*'}]"
	for _, r := range []review{
		{after: ofC1 + ", " + all, warning: "spec.grants[0].on: *.* includes the schema mysql"},
		{after: ofC1 + ", grants: [{privileges: [SELECT], on: '%.*'}]", warning: "password hash"},
		{after: ofC1 + ", grants: [{privileges: [PROCESS], on: '*.*'}, {privileges: [SELECT], on: 'shop%.*'}]"},
		{before: ofC1 + ", " + all, after: ofC1 + ", comment: changed, " + all},
	} {
		r.check(t, databaseUserValidation(scheme(t), twoClusters()), "DatabaseUser")
	}
	review{after: ofC1 + ", users: [{name: ann, " + all + "}]", warning: "spec.users[0].grants[0].on"}.
		check(t, databaseValidation(scheme(t), twoClusters()), "Database")
}
