package cmd

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestTheManifestOfANewCluster(t *testing.T) {
	w := newWorld(t)
	out, err := w.call("cluster", "create", "shop")
	if want := `apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: shop
spec:
  imageName: docker.io/library/mysql:9.7
  instances: 3
  profile: production
  resources:
    limits:
      memory: 2Gi
  storage:
    size: 10Gi
`; err != nil || out != want {
		t.Errorf("%v:\n%s", err, out)
	}
	out, err = w.call("cluster", "create", "shop", "--namespace", "prod", "--instances", "5", "--sync", "2", "--required", "--storage", "1Ti", "--storage-class", "fast", "--database", "shop", "--owner", "keeper", "--cpu", "2", "--memory", "8Gi")
	c := &api.Cluster{}
	if err != nil || yaml.UnmarshalStrict([]byte(out), c) != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	s := c.WithImplied().Spec
	if c.Namespace != "prod" || s.Instances != 5 || s.MinSyncReplicas != 2 || s.MySQL.SemiSync.DataDurability != api.DurabilityRequired || *s.Storage.StorageClass != "fast" ||
		s.Bootstrap.InitDB.Owner != "keeper" || s.Resources.Requests.Cpu().String() != "2" || s.Resources.Limits.Memory().String() != "8Gi" {
		t.Errorf("%s", out)
	}
	if out, err = w.call("cluster", "create", "shop", "--instances", "1"); err != nil || strings.Contains(out, "emiSync") {
		t.Errorf("a single one: %v:\n%s", err, out)
	}
	out, err = w.call("cluster", "create", "shop", "--mode", "groupReplication")
	if err != nil || strings.Contains(out, "Sync") || !strings.Contains(out, "mode: groupReplication") {
		t.Errorf("a group: %v:\n%s", err, out)
	}
}

func TestAManifestThatWouldBeRefusedIsNotWritten(t *testing.T) {
	w := newWorld(t)
	for want, args := range map[string][]string{
		"metadata.name":     {"Shop"},
		"--sync 2: with":    {"shop", "--instances", "2", "--sync", "2"},
		"--mode galera":     {"shop", "--mode", "galera"},
		"omit them":         {"shop", "--mode", "groupReplication", "--sync", "1"},
		"at most 9":         {"shop", "--mode", "groupReplication", "--instances", "11"},
		"--storage":         {"shop", "--storage", "ten"},
		"--memory":          {"shop", "--memory", "lots"},
		"needs semi-sync":   {"shop", "--sync", "0", "--required"},
		"spec.storage.size": {"shop", "--storage", "0"},
		"--instances 0":     {"shop", "--instances", "0"},
		"spec.instances":    {"shop", "--instances", "101"},
	} {
		if out, err := w.call(append([]string{"cluster", "create"}, args...)...); err == nil || !strings.Contains(err.Error(), want) || out != "" {
			t.Errorf("%q: %v, printed %q", args, err, out)
		}
	}
}

func TestExpandPrintsTheProfileAsFields(t *testing.T) {
	stored := cluster("a", "c1")
	stored.Spec.Profile = api.ProfileProduction
	w, c := newWorld(t, stored), &api.Cluster{}
	out, err := w.call("cluster", "expand")
	if err != nil || yaml.UnmarshalStrict([]byte(out), c) != nil || c.Spec.Profile != "" || !c.FencesByAcknowledgements() || !c.Spec.MySQL.LoadsTimeZones() {
		t.Errorf("%v:\n%s", err, out)
	}
}
