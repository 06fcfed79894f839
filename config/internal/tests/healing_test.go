package tests

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// dangerous are the only spec errors for which an instance with data gets no Pod.
var dangerous = []string{"an unknown flavor", "another spelling of a flavor", "another replication", "a group of MariaDB", "no lease among three"}

// An earlier version may have accepted and run a spec that this version refuses. An instance with data still gets its
// Pod and a my.cnf, unless that would endanger the data.
func TestNoFaultKeepsAnInstanceWithDataDownUnlessItIsDangerous(t *testing.T) {
	var table refusals
	if err := yaml.UnmarshalStrict(read(t, "testdata/refused.yaml"), &table); err != nil {
		t.Fatal(err)
	}
	established, looked := merged(t, table.Works, table.Established), 0
	var down []string
	for _, fault := range slices.Concat(table.Changes, table.Later) {
		c := &api.Cluster{}
		if json.Unmarshal(merged(t, established, fault.Change), c) != nil {
			continue // not a Cluster, so it was never stored
		}
		looked++
		if !healed(c) {
			down = append(down, fault.Name)
			continue
		}
		c.Default()
		if _, err := mycnf.Render(options(t, c).Fit()); err != nil {
			t.Errorf("%s: %v", fault.Name, err)
		}
	}
	if !slices.Equal(down, dangerous) || looked < 100 {
		t.Errorf("of %d faults these keep instances down: %q, want %q", looked, down, dangerous)
	}
}

// healed reports whether a replica gets a Pod when all Pods of the Cluster are gone.
func healed(c *api.Cluster) bool {
	first, second := c.InstanceName(1), c.InstanceName(2)
	c.Status.InstanceNames, c.Status.CurrentPrimary, c.Status.TargetPrimary = []string{first, second}, first, first
	var claims []corev1.PersistentVolumeClaim
	for _, instance := range c.Status.InstanceNames {
		for _, claim := range objects.PVCs(c, instance) {
			claims = append(claims, *claim)
		}
	}
	f := facts.Of(c, nil, claims)
	f.Now, f.Lease, f.Fresh, f.Secrets = time.Now(), snapshot.Lease{Known: true}, true, map[string]bool{}
	for _, name := range f.SecretNames() {
		f.Secrets[name] = true
	}
	return slices.ContainsFunc(decide.Run(f.Snapshot()).Actions, func(a plan.Action) bool {
		return a.Kind == plan.CreatePod && a.Instance == second
	})
}
