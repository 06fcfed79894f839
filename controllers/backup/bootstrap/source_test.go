package bootstrap

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func newCluster(b api.BootstrapConfiguration) *api.Cluster {
	external := []api.ExternalCluster{{Name: "old", Store: api.Store{ObjectStore: &api.ObjectStore{Bucket: "source"}}}}
	return &api.Cluster{Spec: api.ClusterSpec{Bootstrap: &b, ExternalClusters: external}}
}

func newBackup(name string, method api.BackupMethod, phase api.BackupPhase) *api.Backup {
	b := &api.Backup{Status: api.BackupStatus{Phase: phase, Method: method, BackupID: name, ArchiveID: "uid"}}
	b.Name, b.Spec.Cluster.Name, b.Spec.Method = name, "c1", method
	return b
}

func reason(err error) string {
	if _, ok := errors.AsType[*UnfinishedError](err); ok {
		return "unfinished"
	}
	return string(protocol.CauseOf(err))
}

func TestRecoveryRequestFollowsTheSpec(t *testing.T) {
	type config = api.RecoveryConfiguration
	named := &corev1.LocalObjectReference{Name: "nightly"}
	for _, tc := range []struct {
		name   string
		config config
		phase  api.BackupPhase // of the named Backup; empty if it does not exist
		want   string          // cluster, archive, base and target; or the reason of the refusal
	}{
		{"a source", config{Source: "old"}, "", "old///latest"},
		{"a base of a source", config{Source: "old", BackupID: "b", ArchiveID: "a"}, "", "old/a/b/immediate"},
		{"a base and the latest point", config{Source: "old", BackupID: "b", RecoveryTarget: &api.RecoveryTarget{}}, "", "old//b/latest"},
		{"a Backup", config{Backup: named}, api.BackupCompleted, "c1/uid/nightly/immediate"},
		{
			"a Backup and a time", config{Backup: named, RecoveryTarget: &api.RecoveryTarget{TargetTime: "2026-03-01T14:30:00Z"}},
			api.BackupCompleted, "c1/uid/nightly/time",
		},
		{"a time without a zone", config{Source: "old", RecoveryTarget: &api.RecoveryTarget{TargetTime: "2026-03-01 14:30"}}, "", "InvalidRecoveryTarget"},
		{"a running Backup", config{Backup: named}, api.BackupRunning, "unfinished"},
		{"a failed Backup", config{Backup: named}, api.BackupFailed, "BackupNotFound"},
		{"an unknown Backup", config{Backup: named}, "", "BackupNotFound"},
		{"an unknown source", config{Source: "other"}, "", "StoreMisconfigured"},
		{"neither", config{}, "", "StoreMisconfigured"},
		{"both", config{Source: "old", Backup: named}, api.BackupCompleted, "StoreMisconfigured"},
	} {
		var b *api.Backup
		if tc.phase != "" {
			b = newBackup("nightly", api.BackupMethodClone, tc.phase)
		}
		c := newCluster(api.BootstrapConfiguration{Recovery: &tc.config})
		var got string
		if q, err := SourceOf(c).Request(b); err == nil {
			got = strings.Join([]string{q.Cluster, q.ArchiveID, q.BackupID, string(q.Target.Kind)}, "/")
		} else {
			got = reason(err)
		}
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestImportRequestFollowsTheSpec(t *testing.T) {
	byName := api.BackupReference{Backup: &corev1.LocalObjectReference{Name: "dump"}}
	for _, tc := range []struct {
		name  string
		from  api.BackupReference
		named *api.Backup
		want  string // cluster, archive, backup and databases; or the reason of the refusal
	}{
		{"a source", api.BackupReference{Source: "old", BackupID: "b"}, nil, "old//b/app"},
		{"a Backup", byName, newBackup("dump", api.BackupMethodLogical, api.BackupCompleted), "c1/uid/dump/app"},
		{"a running Backup", byName, newBackup("dump", api.BackupMethodLogical, api.BackupRunning), "unfinished"},
		{"a base backup", byName, newBackup("dump", api.BackupMethodClone, api.BackupCompleted), "BackupNotFound"},
		{"an unknown Backup", byName, nil, "BackupNotFound"},
		{"an unknown source", api.BackupReference{Source: "other"}, nil, "StoreMisconfigured"},
		{"neither", api.BackupReference{}, nil, "StoreMisconfigured"},
	} {
		from := &api.Import{BackupReference: tc.from, Databases: []api.DatabaseName{"app"}}
		c := newCluster(api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: from}})
		var got string
		if q, err := SourceOf(c).Request(tc.named); err == nil {
			got = strings.Join(append([]string{q.Cluster, q.ArchiveID, q.BackupID}, q.Import.Databases...), "/")
		} else {
			got = reason(err)
		}
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestTheSourceNamesTheStoreOfItsExternalCluster(t *testing.T) {
	store, field := SourceOf(newCluster(api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Source: "old"}})).External()
	if field != "spec.externalClusters[0]" || store.ObjectStore.Bucket != "source" {
		t.Errorf("got %+v at %q", store, field)
	}
}

func TestARecoveryRefusesALogicalBackup(t *testing.T) {
	c := newCluster(api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Backup: &corev1.LocalObjectReference{Name: "dump"}}})
	_, err := SourceOf(c).Request(newBackup("dump", api.BackupMethodLogical, api.BackupCompleted))
	if protocol.CauseOf(err) != protocol.CauseLogicalBackup {
		t.Errorf("got %v", err)
	}
}

// Only the webhook refuses such a spec.
func TestAnImportTakesPrecedenceOverARecovery(t *testing.T) {
	c := newCluster(api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{}, InitDB: &api.InitDBConfiguration{Import: &api.Import{}}})
	if got := SourceOf(c).Field; got != fieldImport {
		t.Errorf("the source is %s", got)
	}
}
