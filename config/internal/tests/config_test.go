package tests

import (
	"encoding/json"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/webhooks/validate"
)

func TestSamplesAreValidClusters(t *testing.T) {
	files, err := fs.Glob(configFS, "samples/mysql_*.yaml")
	if err != nil || len(files) < 3 {
		t.Fatalf("samples %v, %v", files, err)
	}
	for _, file := range files {
		c := &api.Cluster{}
		if err := yaml.UnmarshalStrict(read(t, file), c); err != nil {
			t.Errorf("%s: %v", file, err)
			continue
		}
		c.Namespace = "default"
		c.Default()
		if errs := validate.Cluster(c); len(errs) > 0 {
			t.Errorf("%s: %v", file, errs.ToAggregate())
		}
	}
}

// kubectl apply stores the whole manifest in an annotation, and an object's annotations are limited to 256 KiB in
// total. The limit leaves room for new fields.
func TestEveryCRDFitsIntoTheAnnotationOfApply(t *testing.T) {
	const limit = 200_000
	files, err := fs.Glob(configFS, "crd/bases/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("CRDs %v, %v", files, err)
	}
	for _, file := range files {
		raw, err := yaml.YAMLToJSON(read(t, file))
		if err != nil {
			t.Fatal(err)
		}
		if len(raw) >= limit {
			t.Errorf("%s has %d bytes as JSON; the limit is %d: see crd/trim.awk", file, len(raw), limit)
		}
	}
}

// The operator deletes PVCs one by one, each at the user's request and listed in the status, and never as a collection.
func TestTheOperatorCannotDeleteManyObjectsAtOnce(t *testing.T) {
	for _, rule := range role(t).Rules {
		for _, verb := range []string{"*", "escalate", "bind", "impersonate", "deletecollection"} {
			if slices.Contains(rule.Verbs, verb) {
				t.Errorf("the operator may %s %v", verb, rule.Resources)
			}
		}
	}
}

// With OwnerReferencesPermissionEnforcement, a change of an object's owner needs delete on the object.
func TestTheOperatorMayAdoptEveryKindThatItCreates(t *testing.T) {
	for _, rule := range role(t).Rules {
		stored := slices.Contains(rule.Verbs, "get") || slices.Contains(rule.Verbs, "list")
		if stored && slices.Contains(rule.Verbs, "create") && !slices.Contains(rule.Verbs, "delete") {
			t.Errorf("the operator cannot change the owner of %v", rule.Resources)
		}
	}
}

// Each verb matches a call in the code, and no other is granted. get is for reads that bypass the cache.
func TestOperatorRoleHasLeastPrivilege(t *testing.T) {
	want := map[string]string{
		"mysql.cnmsql.co/clusters":                       "get list patch watch", // patch for the annotations about failovers
		"mysql.cnmsql.co/clusters/status":                "patch update",         // both are granted to instances too
		"mysql.cnmsql.co/clusters/finalizers":            "update",
		"mysql.cnmsql.co/backups":                        "create delete get list patch watch", // patch for the finalizer
		"mysql.cnmsql.co/backups/status":                 "patch",
		"mysql.cnmsql.co/restores":                       "list patch watch",
		"mysql.cnmsql.co/restores/status":                "patch",
		"mysql.cnmsql.co/scheduledbackups":               "create delete get list patch watch",
		"mysql.cnmsql.co/scheduledbackups/status":        "patch",
		"mysql.cnmsql.co/databases":                      "list patch watch", // patch for the finalizer
		"mysql.cnmsql.co/databases/status":               "patch",
		"mysql.cnmsql.co/databaseusers":                  "list patch watch",
		"mysql.cnmsql.co/databaseusers/status":           "patch",
		"mysql.cnmsql.co/imagecatalogs":                  "list watch",
		"mysql.cnmsql.co/clusterimagecatalogs":           "list watch",
		"authorization.k8s.io/localsubjectaccessreviews": "create",
		"batch/jobs":                              "create delete get list patch watch",
		"apps/deployments":                        "create delete list patch watch", // the server of a volume store
		"/configmaps":                             "get",                            // files of custom queries
		"monitoring.coreos.com/podmonitors":       "create delete get patch",
		"/nodes":                                  "list watch",
		"/persistentvolumes":                      "list",
		"/limitranges":                            "list",
		"/resourcequotas":                         "list",
		"/pods/resize":                            "patch",
		"/pods":                                   "create delete get list patch watch",
		"/persistentvolumeclaims":                 "create delete get list patch watch", // delete for a re-clone; patch to expand and retain
		"/secrets":                                "create delete get list patch watch",
		"/serviceaccounts":                        "create delete list patch watch",
		"/services":                               "create delete list patch watch",
		"policy/poddisruptionbudgets":             "create delete list patch watch",
		"rbac.authorization.k8s.io/roles":         "create delete list patch watch",
		"rbac.authorization.k8s.io/rolebindings":  "create delete list patch watch",
		"coordination.k8s.io/leases":              "create delete get list update watch", // update is granted to instances too, and releases the Lease of one that has exited
		"events.k8s.io/events":                    "create patch",
		"storage.k8s.io/storageclasses":           "list",
		"snapshot.storage.k8s.io/volumesnapshots": "create delete get list patch",
		"snapshot.storage.k8s.io/volumesnapshotclasses":                  "list",
		"admissionregistration.k8s.io/validatingadmissionpolicies":       "list",
		"admissionregistration.k8s.io/validatingadmissionpolicybindings": "list",
		"cert-manager.io/certificates":                                   "create delete list patch watch",
		"cert-manager.io/certificates/status":                            "patch", // to request a reissue
		"cert-manager.io/issuers":                                        "create delete list patch watch",
	}
	got := map[string]string{}
	for _, rule := range role(t).Rules {
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				got[group+"/"+resource] = strings.Join(slices.Sorted(slices.Values(rule.Verbs)), " ")
			}
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("rights (-want +got):\n%s", diff)
	}
}

// RBAC lets the operator grant only permissions that it has. A missing one would show only when the first instance is
// created.
func TestOperatorHasEveryPermissionThatItGrants(t *testing.T) {
	c := &api.Cluster{}
	c.Name, c.Namespace = "c1", "default"
	own := role(t).Rules
	for _, given := range objects.Role(c, "c1-1").Rules {
		for _, group := range given.APIGroups {
			for _, resource := range given.Resources {
				for _, verb := range given.Verbs {
					if !slices.ContainsFunc(own, func(r rbacv1.PolicyRule) bool {
						return len(r.ResourceNames) == 0 && slices.Contains(r.APIGroups, group) && slices.Contains(r.Resources, resource) && slices.Contains(r.Verbs, verb)
					}) {
						t.Errorf("the operator grants %s of %s in %q to instances and does not have it", verb, resource, group)
					}
				}
			}
		}
	}
}

// The image is named once in the manifests and once in the chart, whose test compares the two. Every other use is
// derived from there.
func TestTheImageIsNamedOnce(t *testing.T) {
	var named []string
	err := fs.WalkDir(configFS, ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.HasSuffix(path, ".yaml") && strings.Contains(string(read(t, path)), "cnmsql/operator") {
			named = append(named, path)
		}
		return err
	})
	if err != nil || !slices.Equal(named, []string{"helm/cnmsql/values.yaml", "manager/kustomization.yaml"}) {
		t.Errorf("the image is named in %v, %v", named, err)
	}
}

func role(t *testing.T) *rbacv1.ClusterRole {
	t.Helper()
	raw, err := yaml.YAMLToJSON(read(t, "rbac/role.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	r := &rbacv1.ClusterRole{}
	if err := json.Unmarshal(raw, r); err != nil || len(r.Rules) == 0 {
		t.Fatalf("%d rules, %v", len(r.Rules), err)
	}
	return r
}
