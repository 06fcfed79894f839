package validate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAnUndoIsRefusedWithTheField(t *testing.T) {
	const one = "3e11fa47-71ca-11e1-9e33-c80aa9429562:23"
	archiving := api.ClusterSpec{Backup: &api.BackupConfiguration{Store: api.Store{ObjectStore: &api.ObjectStore{Bucket: "b"}}}}
	for _, c := range []struct {
		spec    api.RestoreSpec
		cluster api.ClusterSpec
		want    string
	}{
		{api.RestoreSpec{Undo: &api.Undo{GTID: one + "-25"}, Into: "earlier"}, archiving, "[]"},
		{api.RestoreSpec{Undo: &api.Undo{GTID: " "}}, archiving, "spec.undo.gtid"},
		{api.RestoreSpec{Undo: &api.Undo{GTID: "0-1-7, 0-1-9"}}, archiving, "the other flavor"},
		{api.RestoreSpec{Undo: &api.Undo{GTID: one}, Replace: true}, archiving, "spec.replace"},
		{api.RestoreSpec{Undo: &api.Undo{GTID: one, DryRun: true}, Into: "earlier"}, archiving, "spec.into"},
		{api.RestoreSpec{Undo: &api.Undo{GTID: one}}, api.ClusterSpec{}, "needs archived binary logs"},
	} {
		c.spec.Cluster = corev1.LocalObjectReference{Name: "shop"}
		r := &api.Restore{Spec: c.spec}
		if got := fmt.Sprint(slices.Concat(CreateRestore(r), RestoreInto(r, &api.Cluster{Spec: c.cluster}))); !strings.Contains(got, c.want) {
			t.Errorf("undo %+v: got %s, want %s", c.spec.Undo, got, c.want)
		}
	}
}
