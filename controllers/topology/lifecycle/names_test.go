package lifecycle_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestScalingReportsNamesOfRemovedInstances(t *testing.T) {
	for field, tc := range map[string]struct {
		policy api.FailoverPolicy
		says   string
	}{
		"neverPromote":     {api.FailoverPolicy{NeverPromote: []string{"c1-3"}}, "c1-reports"},
		"preferredPrimary": {api.FailoverPolicy{PreferredPrimary: []string{"c1-1", "c1-3"}}, "status.instanceNames"},
	} {
		t.Run(field, func(t *testing.T) {
			w := Healthy()
			s := &w.Cluster.Spec
			s.FailoverPolicy, s.Instances = &tc.policy, 1
			s.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
				Additional: []api.ManagedService{{Name: "reports", SelectorType: api.ServiceNeverPromote}},
			}}
			says, warns := HasMessage(field, "c1-3", tc.says), HasEvent(api.ReasonUnknownInstance, field)
			d := w.Decide()
			Want(t, d, says, warns)
			w.Apply(d).Instances = w.Instances[:1]
			Want(t, w.Decide(), says, HasNoEvent(api.ReasonUnknownInstance))
			s.Instances = 3
			Want(t, w.Decide(), says, warns)
			s.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{"c1-5"}, PreferredPrimary: []string{"c1-4"}}
			Want(t, w.Decide(), HasNoEvent(api.ReasonUnknownInstance))
		})
	}
}
