package cmd

import (
	"context"
	"io"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/plugin/control"
)

// comparisonOf is an instance that returns these tables, or fails.
func comparisonOf(err error, tables ...tablecompare.Table) verifyFunc {
	return func(_ context.Context, _ control.Dialer, _ pki.Identity, _ *corev1.Pod, progress func(tablecompare.Progress)) (tablecompare.Result, error) {
		progress(tablecompare.Progress{Step: tablecompare.StepReading, Percent: 42})
		return tablecompare.Result{Tables: tables}, err
	}
}

func TestReplicaVerifyNamesTablesAndSetsTheExitCode(t *testing.T) {
	equal := tablecompare.Table{Name: "`a`.`same`", Outcome: tablecompare.Equal, Rows: 7}
	with := func(o tablecompare.Outcome) verifyFunc {
		return comparisonOf(nil, equal, tablecompare.Table{Name: "`a`.`other`", Outcome: o})
	}
	for name, tc := range map[string]struct {
		verify verifyFunc
		code   int
		prints string
	}{
		"equal":              {comparisonOf(nil, equal), 0, "1 of 1 tables are equal, with 7 rows"},
		"a sequence":         {with(tablecompare.Sequence), 0, "`a`.`other`"},
		"other rows":         {with(tablecompare.RowsDiffer), ExitDifferent, "`a`.`other`"},
		"other columns":      {with(tablecompare.ColumnsDiffer), ExitDifferent, "`a`.`other`"},
		"a missing table":    {with(tablecompare.OnlyOnSource), ExitDifferent, "`a`.`other`"},
		"an extra table":     {with(tablecompare.OnlyInCluster), ExitDifferent, "`a`.`other`"},
		"an unknown outcome": {with("new"), ExitDifferent, "`a`.`other`"},
		"another engine":     {with(tablecompare.OtherEngine), ExitFailed, "`a`.`other`"},
		"a lost connection":  {comparisonOf(io.ErrUnexpectedEOF), ExitFailed, "40%"},
	} {
		c, pod := follow(storedCluster()), aPod("c1-1", "x")
		pod.Labels = c.Selector()
		var out strings.Builder
		o := newWorld(t, c, pod, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: c.ClientTLSSecretName()}}).options(&out)
		o.Dial, o.verify = metricsDialer(t), tc.verify
		err := execute(t, o, "replica verify")
		if ExitCode(err) != tc.code || !strings.Contains(out.String(), tc.prints) || strings.Contains(out.String(), equal.Name) {
			t.Errorf("%s: %q, %v", name, &out, err)
		}
	}
}

func TestReplicaVerifyNeedsAPrimaryThatFollowsAServer(t *testing.T) {
	for want, change := range map[string]func(*api.Cluster){
		"does not follow": func(c *api.Cluster) { c.Spec.Replica, c.Status.Replica = nil, nil },
		"is Seeding":      func(c *api.Cluster) { c.Status.Replica.State = api.ReplicaSeeding },
		"no connectionParameters": func(c *api.Cluster) {
			c.Spec.ExternalClusters[0].ConnectionParameters = nil
		},
		"no running primary": func(c *api.Cluster) { c.Status.CurrentPrimary = "" },
	} {
		c := follow(storedCluster())
		change(c)
		newWorld(t, c).expect("replica verify", ExitFailed, want)
	}
}
