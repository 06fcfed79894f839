package snapshot_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// dumped is a snapshot after it was dumped and parsed.
func dumped(t *testing.T, s snapshot.Snapshot) snapshot.Snapshot {
	t.Helper()
	raw, err := s.Dump()
	if err != nil {
		t.Fatal(err)
	}
	again, err := snapshot.Parse(raw)
	if err != nil {
		t.Fatalf("%v\n%s", err, raw)
	}
	return again
}

func TestDumpedSnapshotGivesTheSameDecision(t *testing.T) {
	handoff := GTIDs("1:1-100")
	worlds := map[string]*World{
		"replicas behind":                     Healthy().Crash(1).Holds(2, "1:1-90", "1:80-100").Holds(3, "1:1-80", ""),
		"handed over":                         func() *World { w := Healthy(); w.Lease.Holder, w.Lease.Handoff = "", &handoff; return w }(),
		"an acker is unreachable":             FailedPrimary().SemiSync(1, api.DurabilityPreferred).UnreachableFor(3, time.Minute),
		"fresh reports and a pending timeout": func() *World { w := Healthy().Crash(1); w.Fresh, w.Patience = true, 3*time.Second; return w }(),
	}
	for _, s := range Situations {
		worlds[s.Name] = s.World()
	}
	for name, w := range worlds {
		t.Run(name, func(t *testing.T) {
			want, got := explain.Explain(w.Snapshot), explain.Explain(dumped(t, w.Snapshot))
			if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b gtid.Set) bool { return a.Equal(b) })); diff != "" {
				t.Errorf("(-before +after):\n%s", diff)
			}
		})
	}
}

func TestDumpHasNoSecretsOrUserData(t *testing.T) {
	w := Healthy()
	c := w.Cluster
	c.Annotations = map[string]string{"kubectl.kubernetes.io/last-applied-configuration": "hunter2", api.AnnotationLastFailoverTarget: "c1-3"}
	c.Labels = map[string]string{"team": "hunter2"}
	c.Spec.Env = []corev1.EnvVar{{Name: "TOKEN", Value: "hunter2"}}
	c.Spec.MySQL.Parameters = map[string]string{"init_connect": "hunter2"}
	c.Spec.MySQL.AdditionalConfigFiles = map[string]string{"a.cnf": "hunter2"}
	c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{PostInitSQL: []string{"CREATE USER x IDENTIFIED BY 'hunter2'"}}}
	r := w.Inst(2).Report.MySQL.Replication
	r.SQLErrno, r.SQLError = 1062, "Could not execute: Error 'Duplicate entry 'hunter2' for key 'users.PRIMARY'' on query. Default database: 'app'. Query: 'INSERT INTO users VALUES ('hunter2')'"
	c.Status.PhaseReason = "c1-2 does not replicate: " + r.SQLError
	raw, err := w.Dump()
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(raw), "hunter2") {
		t.Errorf("it holds a secret:\n%s", raw)
	}
	for _, kept := range []string{"Duplicate entry '…' for key 'users.PRIMARY'", "1062", "last-failover-target"} {
		if !strings.Contains(string(raw), kept) {
			t.Errorf("%q is missing in:\n%s", kept, raw)
		}
	}
	if w.Inst(2).Report.MySQL.Replication.SQLError != r.SQLError || c.Spec.Env == nil {
		t.Error("the snapshot itself was changed")
	}
}

func TestParseReportsWhyASnapshotIsInvalid(t *testing.T) {
	whole, err := Healthy().Dump()
	if err != nil {
		t.Fatal(err)
	}
	for text, raw := range map[string]string{
		"unknown field":            strings.Replace(string(whole), `"receiver"`, "", 1)[:len(whole)-1] + `,"nonsense":1}`,
		`"ponies"`:                 strings.Replace(string(whole), `"ordinal":1`, `"ordinal":1,"ponies":2`, 1),
		"not a snapshot":           "{}",
		"is listed twice":          strings.Replace(string(whole), `"name":"c1-2"`, `"name":"c1-1"`, 1),
		"is not an instance of c1": strings.Replace(string(whole), `"name":"c1-2"`, `"name":"c2-2"`, 1),
	} {
		if _, err := snapshot.Parse([]byte(raw)); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("error %v, want one with %q", err, text)
		}
	}
}
