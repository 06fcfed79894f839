package validate

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestNeverPromoteLeavesACandidateAndAckers(t *testing.T) {
	const list = "spec.failoverPolicy.neverPromote"
	for name, tc := range map[string]struct {
		instances, ackers int32
		listed            []string
		primary           string
		refused           []string
	}{
		"one of three":                {3, 1, []string{"c1-3"}, "", nil},
		"one that does not exist":     {2, 1, []string{"c1-3"}, "", nil},
		"the present primary":         {3, 1, []string{"c1-1"}, "c1-1", nil},
		"the first primary":           {3, 1, []string{"c1-1"}, "", []string{list + "[0]"}},
		"no candidate":                {3, 0, []string{"c1-2", "c1-3"}, "", []string{list}},
		"too few ackers":              {3, 2, []string{"c1-3"}, "", []string{list}},
		"another Cluster's instance":  {3, 1, []string{"c2-3"}, "", []string{list + "[0]"}},
		"an instance that is favored": {5, 1, []string{"c1-5"}, "", []string{list + "[0]"}},
	} {
		c := &api.Cluster{}
		c.Name, c.Status.CurrentPrimary = "c1", tc.primary
		c.Spec.Instances, c.Spec.MinSyncReplicas = tc.instances, tc.ackers
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(tc.ackers > 0)}
		c.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: tc.listed, PreferredPrimary: []string{"c1-5"}}
		var fields []string
		for _, err := range neverPromote(c) {
			fields = append(fields, err.Field)
		}
		if !slices.Equal(fields, tc.refused) {
			t.Errorf("%s: refused %v, want %v", name, fields, tc.refused)
		}
	}
}

func TestNeverPromoteWarnsAboutAnAbsentInstance(t *testing.T) {
	for name, absent := range map[string]bool{"c1-2": true, "c1-3": false, "c1-4": false, "c1-5": true} {
		c := &api.Cluster{}
		c.Name, c.Spec.Instances = "c1", 3
		c.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{name}}
		c.Status.InstanceNames, c.Status.LatestGeneratedNode = []string{"c1-1", "c1-3"}, 3
		if warning := absentNeverPromote(c); (warning != "") != absent {
			t.Errorf("%s: warning %q", name, warning)
		}
	}
}

func TestNeverPromoteWarnsIfCommitsNeedEveryAcker(t *testing.T) {
	for name, tc := range map[string]struct {
		instances, ackers int32
		durability        api.DataDurability
		warns             bool
	}{
		"a single acker":        {3, 1, api.DurabilityPreferred, true},
		"a spare one":           {4, 1, api.DurabilityRequired, false},
		"both are required":     {4, 2, api.DurabilityRequired, true},
		"both are preferred":    {4, 2, api.DurabilityPreferred, false},
		"there is no semi-sync": {3, 0, api.DurabilityPreferred, false},
	} {
		c := &api.Cluster{}
		c.Name, c.Spec.Instances, c.Spec.MinSyncReplicas = "c1", tc.instances, tc.ackers
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(tc.ackers > 0), DataDurability: tc.durability}
		listed := c.DeepCopy()
		listed.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{"c1-3"}}
		if warnings := NewAdvice(c, listed); (len(warnings) > 0) != tc.warns {
			t.Errorf("%s: warnings %q", name, warnings)
		}
	}
}

func TestNeverPromoteDoesNotCountARemovedInstance(t *testing.T) {
	c := &api.Cluster{}
	c.Name, c.Spec.Instances = "c1", 3
	c.Spec.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{"c1-3", "c1-4"}}
	c.Status.InstanceNames, c.Status.LatestGeneratedNode = []string{"c1-1", "c1-2", "c1-4"}, 4
	if errs := neverPromote(c); len(errs) > 0 {
		t.Error(errs)
	}
}
