package view

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// loadSnapshot reads one of the snapshots that test the rules.
func loadSnapshot(t *testing.T, name string) snapshot.Snapshot {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("../../controllers/topology/decide/testdata/snapshots", name+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if raw, err = yaml.YAMLToJSONStrict(raw); err != nil {
		t.Fatal(err)
	}
	s, err := snapshot.Parse(raw)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func explained(t *testing.T, name string) Explained {
	t.Helper()
	return Explained{explain.Explain(loadSnapshot(t, name)), []string{"you are not allowed to read nodes"}}
}

func TestExplanationsMatchTheGoldenFiles(t *testing.T) {
	for _, name := range []string{"healthy", "server-killed", "all-too-far-behind", "second-failure-within-the-brake", "replica-with-transactions-of-its-own", "switchover-to-a-broken-replica"} {
		t.Run(name, func(t *testing.T) {
			e := explained(t, name)
			golden(t, "explain-"+name, e.Text(Screen{}))
			f, err := NewFailover(e)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, "failover-"+name, f.Text(Screen{Width: 100}))
		})
	}
}

func TestNoPredictionIsShownIfNoneIsPossible(t *testing.T) {
	for want, e := range map[string]explain.Explanation{
		"shop/c1 has no primary":                     {Cluster: "shop/c1"},
		"c1-2 could not be queried (no certificate)": {Cluster: "shop/c1", Primary: "c1-1", NotAsked: []string{"c1-2"}},
		"shop/c1 is being deleted":                   {Cluster: "shop/c1", Primary: "c1-1"},
	} {
		if _, err := NewFailover(Explained{e, []string{"no certificate"}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestExplanationOfAClusterWithoutPrimaryInventsNone(t *testing.T) {
	text := Explained{Explanation: explain.Explanation{Cluster: "shop/c1", Decision: explain.Outcome{Number: 2, Code: "NoPrimary", Rule: "no primary yet"}}}.Text(Screen{})
	for _, want := range []string{"Primary  none", "rule 2 NoPrimary (no primary yet)", "Instances (transaction counts)\n  none"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
	if strings.Contains(text, "\nIf ") {
		t.Errorf("it says what would be without a primary:\n%s", text)
	}
}

func TestAFailoverShowsOnlyOneMeasurementOfTheBacklog(t *testing.T) {
	s := loadSnapshot(t, "server-killed")
	st, at, to := &s.Cluster.Status, metav1.NewMicroTime(s.Now), explain.Explain(s).Downtime.Successor
	st.TargetPrimary, st.PrimaryTransition = to, &api.PrimaryTransition{
		Attempt: "a", Kind: api.TransitionFailover, From: st.CurrentPrimary, To: to, Generation: st.CurrentPrimaryGeneration + 1, StartedAt: at,
	}
	st.CatchUp = &api.CatchUpStatus{Instance: to, UpdatedAt: at, Transactions: 24, ApplyRate: new(int64(6))}
	f, err := NewFailover(Explained{Explanation: explain.Explain(s)})
	if err != nil || !strings.Contains(f.Steps[0].Outcome.Message, "6 per second") {
		t.Fatalf("got %+v, %v, want a decision with the recorded rate", f.Steps, err)
	}
	if text := f.Text(Screen{}); strings.Contains(text, "6 per second") {
		t.Errorf("the recorded rate is shown beside the backlog row:\n%s", text)
	}
}
