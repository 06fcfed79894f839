package provisioning

import (
	"slices"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/provision"
)

func TestAReplicaClusterNeverStartsEmpty(t *testing.T) {
	seeding, enabled, disabled := &api.ReplicaStatus{State: api.ReplicaSeeding}, &api.ReplicaConfiguration{}, &api.ReplicaConfiguration{Enabled: new(false)}
	for _, tc := range []struct {
		name   string
		spec   *api.ReplicaConfiguration
		status *api.ReplicaStatus
		want   provision.Origin
	}{
		{"an ordinary Cluster", nil, nil, provision.InitDB},
		{"a Cluster that may be demoted later", disabled, nil, provision.InitDB},
		{"the status is not written yet", enabled, nil, ""},
		{"seeding", enabled, seeding, provision.Seed},
		{"promoted while seeding", disabled, seeding, provision.Seed},
	} {
		c := &api.Cluster{Spec: api.ClusterSpec{Replica: tc.spec}, Status: api.ClusterStatus{Replica: tc.status}}
		if got, known := firstOrigin(c); got != tc.want || known != (tc.want != "") {
			t.Errorf("%s: %q, %t", tc.name, got, known)
		}
	}
}

func TestAViewWithoutItsDefinerIsReportedAsCopied(t *testing.T) {
	got := describeSkipped([]schema.Skipped{{Kind: schema.SkippedDefiner, Name: "view v", Reason: "no definer"}}, "c-1")
	if want := "Copied, but not usable yet (no definer): view v"; got != want {
		t.Errorf("the warning is %q, want %q", got, want)
	}
}

func TestTheWarningOfADumpNamesPasswordsFirstAndIsBounded(t *testing.T) {
	provider := schema.Skipped{Kind: schema.SkippedAccount, Name: "rdsadmin"}
	if got := describeSkipped([]schema.Skipped{provider}, "c-1"); !strings.Contains(got, "rdsadmin") {
		t.Errorf("a provider's account is missing from %q", got)
	}
	skipped := append(slices.Repeat([]schema.Skipped{{Kind: schema.SkippedGrant, Name: "grant-1"}}, 100), schema.Skipped{Kind: schema.SkippedPassword, Name: "shop"})
	if got := describeSkipped(skipped, "c-1"); !strings.Contains(got, "shop") || strings.Count(got, "grant-1") != maxSkipped {
		t.Error(got)
	}
}
