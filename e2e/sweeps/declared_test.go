package sweeps

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// wrongDeclarations creates an object for each wrong value. declare returns the right one, whose account has its name and
// the password of app.
func wrongDeclarations[Spec any](kind, prefix string, values []wrongData[Spec], declare func(metav1.ObjectMeta) (client.Object, *Spec)) mistake {
	return mistake{
		name: kind, fields: fieldsOfWrongData(kind, values), runbook: "A database or account is not applied",
		commit: func(t *testing.T, r *sweepRun) {
			r.query(t, "demo", "CREATE USER IF NOT EXISTS taken IDENTIFIED BY 'by-hand'")
			for n, v := range values {
				o, spec := declare(r.dataObjectMeta(fmt.Sprint(prefix, n)))
				v.set(spec)
				if err := r.e.Client.Create(t.Context(), o); err != nil {
					t.Error(err)
					continue
				}
				r.conditionNames(t, o, api.ConditionApplied, v.reason, v.mention)
			}
			r.types(t, "kubectl get mydatabase,myuser")
			for _, v := range values {
				NewWithT(t).Expect(r.output).To(ContainSubstring(v.mention))
			}
		},
		correct: func(t *testing.T, r *sweepRun) {
			for n, v := range values {
				name := r.dataObjectMeta(fmt.Sprint(prefix, n))
				o, spec := declare(name)
				right, rightSpec := declare(name)
				switch v.fields {
				case "cluster", "name", "host": // immutable
					r.deleteDataObject(t, o)
					must(t, r.e.Client.Create(t.Context(), right))
				default:
					r.amendObject(t, o, func() { *spec = *rightSpec })
				}
				awaitApplied(t, r.e, right, api.ReasonApplied)
				expectAnswer(t, r.db, name.Name, "secret-of-app", "SELECT id FROM app.origin", 0)
			}
			expectAnswer(t, r.db, "taken", "by-hand", "DO 1", 0)
		},
	}
}

func selectGrant(on string) []api.Grant { return []api.Grant{{Privileges: []string{"SELECT"}, On: on}} }

func wrongDatabases() mistake {
	type spec = api.DatabaseSpec
	return wrongDeclarations("Database", "shop", []wrongData[spec]{
		{"cluster", api.ReasonAccountClusterNotFound, "spec.cluster", func(s *spec) { s.Cluster.Name = "absent" }},
		{"characterSet", api.ReasonServerRefused, "character set", func(s *spec) { s.CharacterSet = "absent" }},
		{"collation", api.ReasonServerRefused, "collation", func(s *spec) { s.Collation = "utf8mb4_absent" }},
		{"users.passwordSecret", api.ReasonSecretMissing, "passwordSecret", func(s *spec) { s.Users[0].PasswordSecret = absentSecretKey() }},
		{"users.name", api.ReasonUserConflict, api.AnnotationAdopt, func(s *spec) { s.Users[0].Name = "taken" }},
		{"users.host", api.ReasonInvalid, "host", func(s *spec) { s.Users[0].Host = "client.invalid" }},
		{"name", api.ReasonDuplicate, "shop5", func(s *spec) { s.Name = "shop5" }},
	}, func(name metav1.ObjectMeta) (client.Object, *spec) {
		d := &api.Database{ObjectMeta: name}
		d.Spec.Cluster.Name, d.Spec.ReclaimPolicy = "demo", api.DropPolicyDelete
		d.Spec.Users = []api.DatabaseAccount{{
			Name: name.Name, PasswordSecret: &api.SecretKeySelector{Name: "app", Key: api.SecretKeyPassword}, Grants: selectGrant("app.origin"),
		}}
		return d, &d.Spec
	})
}

func wrongDatabaseUsers() mistake {
	type spec = api.DatabaseUserSpec
	return wrongDeclarations("DatabaseUser", "clerk", []wrongData[spec]{
		{"cluster", api.ReasonAccountClusterNotFound, "spec.cluster", func(s *spec) { s.Cluster.Name = "absent" }},
		{"passwordSecret", api.ReasonSecretIncomplete, "passwordSecret", func(s *spec) { s.PasswordSecret.Key = "absent" }},
		{"revokes", api.ReasonInvalid, "partial_revokes", func(s *spec) { s.Grants, s.Revokes = selectGrant("*.*"), selectGrant("app.*") }},
		{"name", api.ReasonUserConflict, api.AnnotationAdopt, func(s *spec) { s.Name = "taken" }},
		{"host", api.ReasonInvalid, "host", func(s *spec) { s.Host = "client.invalid" }},
	}, func(name metav1.ObjectMeta) (client.Object, *spec) {
		u := &api.DatabaseUser{ObjectMeta: name}
		u.Spec.Cluster.Name, u.Spec.ReclaimPolicy, u.Spec.Grants = "demo", api.DropPolicyDelete, selectGrant("app.origin")
		u.Spec.PasswordSecret = &api.SecretKeySelector{Name: "app", Key: api.SecretKeyPassword}
		return u, &u.Spec
	})
}
