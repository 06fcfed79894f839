package cmd

import (
	"fmt"
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
)

func storedClusterWith(t *testing.T, spec string) *api.Cluster {
	t.Helper()
	c := storedCluster()
	if err := yaml.UnmarshalStrict([]byte(spec), &c.Spec); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRecoverKeepsWhatBothClustersCanHaveAndPrintsTheRest(t *testing.T) {
	w := newBackupWorld(t, storedClusterWith(t, `
description: the shop
certificates: {serverAltDNSNames: [db.example.com]}
failoverPolicy: {neverPromote: [c1-3]}
managed:
  roles: [{name: reports}, {name: etl, passwordSecret: {name: own, key: k}, privileges: [{privileges: [SELECT]}]}, {name: gone, ensure: absent}]
  services:
    disabledDefaultServices: [r]
    template: {spec: {type: LoadBalancer}}
    additional:
    - {name: pool, selectorType: ro, updateStrategy: replace, serviceTemplate: {metadata: {labels: {a: b}}}}
    - {name: dns, selectorType: rw, updateStrategy: replace, serviceTemplate: {metadata: {annotations: {hostname: db.example.com}}}}
    - {name: office, selectorType: rw, serviceTemplate: {spec: {loadBalancerSourceRanges: [10.0.0.0/8]}}}
    - {name: batch, selectorType: neverPromote}`))
	want := storedClusterWith(t, `
certificates: {serverAltDNSNames: [db.example.com]}
managed:
  roles:
  - {name: reports, passwordSecret: {name: c1-reports, key: password}}
  - {name: etl, passwordSecret: {name: own, key: k}, privileges: [{privileges: [SELECT], "on": "*.*"}]}
  services:
    disabledDefaultServices: [r]
    additional:
    - {name: pool, selectorType: ro, updateStrategy: replace, serviceTemplate: {metadata: {labels: {a: b}}}}
    - {name: dns, selectorType: rw, updateStrategy: replace}
    - {name: office, selectorType: rw}`).Spec
	for _, line := range []string{"backup find --manifest c2", "recover c1 c2 --dry-run", "recover c1 c2"} {
		out, err := w.line(line)
		wantAll(t, out, err, "spec.description", "spec.failoverPolicy.neverPromote", "Secret c1-reports", "roles[gone]",
			"spec.managed.services.template", "[dns].serviceTemplate", "[office].serviceTemplate", "additional[batch]")
	}
	if got := w.get("c2").Spec; !reflect.DeepEqual(got.Managed, want.Managed) || !reflect.DeepEqual(got.Certificates, want.Certificates) {
		t.Errorf("the new Cluster has %+v, %+v and %+v", got.Managed.Roles, got.Managed.Services, got.Certificates)
	}
}

func TestRecoverInstancesGivesAValidClusterOfThatSize(t *testing.T) {
	const (
		profile  = "profile: production, resources: {limits: {memory: 1Gi}}, instances: 3"
		explicit = "instances: 5, minSyncReplicas: 2, maxSyncReplicas: 3, mysql: {semiSync: {enabled: true}}"
		fenced   = ", failoverPolicy: {fencing: acknowledgements}"
	)
	for _, tc := range []struct {
		spec              string
		instances, ackers int32
	}{
		{profile, 1, 0},
		{profile + ", flavor: mariadb, imageName: 'mariadb:11.8'", 1, 0},
		{profile + fenced, 2, 0},
		{profile, 5, 1},
		{explicit + fenced, 1, 0},
		{explicit, 2, 1},
		{"instances: 1, enablePrimaryLease: false", 3, 0},
		{"instances: 3, replication: {mode: groupReplication}", 1, 0},
	} {
		source := storedClusterWith(t, "{"+tc.spec+"}")
		source.DefaultStored(nil)
		out, err := newBackupWorld(t, source).line(fmt.Sprint("recover c1 c2 --dry-run --instances ", tc.instances))
		if err != nil {
			t.Fatalf("%+v: %v", tc, err)
		}
		if s := parseCluster(t, out).WithImplied().Spec; s.Instances != tc.instances || s.MinSyncReplicas != tc.ackers {
			t.Errorf("%+v: got the manifest\n%s", tc, out)
		}
	}
	for _, count := range []string{"0", "-1", "101"} {
		_, err := newBackupWorld(t, storedCluster()).line("recover c1 c2 --instances=" + count)
		wantError(t, err, "instances")
	}
}

func TestRecoverKeepsTheDeletionProtectionAndNoOtherLabel(t *testing.T) {
	source := storedClusterWith(t, `{}`)
	source.Labels = map[string]string{labelDeletionProtection: "enabled", "app.kubernetes.io/instance": "shop"}
	c, _, err := recoveredCluster(source, "copy", api.RecoveryConfiguration{})
	if err != nil {
		t.Fatal(err)
	}
	if len(c.Labels) != 1 || c.Labels[labelDeletionProtection] != "enabled" {
		t.Errorf("the copy has the labels %v, want only the deletion protection", c.Labels)
	}
}
