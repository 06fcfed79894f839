package cmd

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

func TestVerifyNamesObjectsAndSetsTheExitCode(t *testing.T) {
	for name, tc := range map[string]struct {
		finding, verdict tablecompare.Verdict
		fenced           []string
		code             int
	}{
		"a warning":                      {tablecompare.Warning, tablecompare.Same, nil, 0},
		"left out":                       {tablecompare.LeftOut, tablecompare.Same, nil, 0},
		"unread":                         {tablecompare.Incomplete, tablecompare.Incomplete, nil, ExitFailed},
		"a fenced instance":              {tablecompare.Warning, tablecompare.Incomplete, []string{"c1-3"}, ExitFailed},
		"a difference beside fenced one": {tablecompare.Different, tablecompare.Different, []string{"c1-3"}, ExitDifferent},
	} {
		c := storedCluster()
		c.Status.CurrentPrimary, c.Status.InstanceNames, c.Status.FencedInstances = "c1-1", []string{"c1-1", "c1-2", "c1-3"}, tc.fenced
		var out strings.Builder
		o := newWorld(t, c, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: c.ClientTLSSecretName()}}).options(&out)
		o.Dial = metricsDialer(t)
		o.compare = func(_ context.Context, _ pki.Identity, _ ask.Dialer, o instances.Options) ([]instances.Outcome, error) {
			if slices.Contains(o.Replicas, "c1-3") != (tc.fenced == nil) || o.BytesPerSecond != instances.DefaultBytesPerSecond {
				t.Errorf("%s: compared %+v", name, o)
			}
			result := tablecompare.Result{Findings: []tablecompare.Finding{{Verdict: tc.finding, Kind: tablecompare.KindView, Name: "`a`.`v`"}}}
			return []instances.Outcome{{Instance: "c1-2", Verdict: result.Verdict(), Result: &result}}, nil
		}
		if err := execute(t, o, "verify"); ExitCode(err) != tc.code || !strings.Contains(out.String(), "`a`.`v`") {
			t.Errorf("%s: %q, %v", name, &out, err)
		}
		out.Reset()
		var got verification
		if err := execute(t, o, "verify -o json"); ExitCode(err) != tc.code || json.Unmarshal([]byte(out.String()), &got) != nil || got.Verdict != tc.verdict {
			t.Errorf("%s: %q, %v", name, &out, err)
		}
	}
}

func TestVerifyRefusesARateThatWouldNeverFinish(t *testing.T) {
	for _, rate := range []string{"20", "20m", "-1Mi", "fast"} {
		newWorld(t, storedCluster()).expect("verify --max-rate="+rate, ExitFailed, "--max-rate")
	}
}

func equalInstances(_ context.Context, _ pki.Identity, _ ask.Dialer, o instances.Options) (outcomes []instances.Outcome, _ error) {
	for _, name := range o.Replicas {
		outcomes = append(outcomes, instances.Outcome{Instance: name, Verdict: tablecompare.Same, Result: &tablecompare.Result{}})
	}
	return outcomes, nil
}
