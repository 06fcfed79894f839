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
		revokes  = password + ", grants: [{privileges: [SELECT]}], revokes: [{privileges: [SELECT], on: hr.*}]"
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
