package cmd

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestHibernateWaitsForWhatTheOperatorReports(t *testing.T) {
	w := newWorld(t, cluster("a", "c1"))
	for _, step := range []struct {
		phase            api.Phase
		reason           string
		line, annotation string
		exit             int
	}{
		{api.PhaseReady, "", "on", "", ExitFailed},
		{api.PhaseReady, "", "on --yes", "on", ExitTimeUp},
		{api.PhaseHibernated, api.ReasonHibernating, "on", "on", ExitTimeUp},
		{api.PhaseHibernated, api.ReasonHibernated, "on", "on", 0},
		{api.PhaseHibernated, api.ReasonHibernated, "off", "", ExitTimeUp},
		{api.PhaseProvisioning, "", "off", "", ExitTimeUp},
		{api.PhaseReady, "", "off", "", 0},
	} {
		w.update("c1", func(c *api.Cluster) {
			if c.Status.Phase, c.Status.Conditions = step.phase, nil; step.reason != "" {
				c.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue, Reason: step.reason}}
			}
		})
		out, err := w.call(strings.Fields("hibernate " + step.line + " --wait --timeout 1ms")...)
		if got := w.get("c1").Annotations[api.AnnotationHibernation]; ExitCode(err) != step.exit || got != step.annotation {
			t.Errorf("%+v: annotation %q, %v\n%s", step, got, err, out)
		}
	}
}
