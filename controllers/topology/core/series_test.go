package core

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (w *world) runs(primary, second, third string) *world {
	w.Cluster.Status.ServerVersion = primary
	for n, version := range []string{primary, second, third} {
		if r := w.i(n + 1).Report; r != nil {
			r.Server.Version = version
		}
	}
	return w
}

func TestElectionPrefersThePrimarysSeries(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		winner string
	}{
		{"the old series breaks a tie", func(*world) {}, "c1-3"},
		{"before preferredPrimary", func(w *world) { w.prefer("c1-2") }, "c1-3"},
		{"not over one that holds more", func(w *world) { w.held(2, "1:1-101", "") }, "c1-2"},
		{"a patch is no series", func(w *world) { w.runs("8.4.1", "8.4.2", "8.4.1") }, "c1-2"},
		{"the new series once it was primary", func(w *world) { w.runs("8.4.2", "8.0.33", "8.4.2") }, "c1-3"},
		{"MariaDB", func(w *world) { w.runs("10.11.14-MariaDB-log", "11.8.3-MariaDB-log", "10.11.14-MariaDB-log") }, "c1-3"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := deadPrimary().runs("8.0.33", "8.4.2", "8.0.33")
			tc.change(w)
			promotes(t, Decide(w.Snapshot), tc.winner)
		})
	}
}

func TestEvictedPrimaryHandsOverWithinItsSeries(t *testing.T) {
	w := sound().runs("8.0.33", "8.4.2", "8.0.33")
	w.i(1).Pod.Terminating = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}

func TestCatalogProblemIsShownAndTheClusterStaysReady(t *testing.T) {
	w := sound()
	w.Cluster.Spec.ImageName, w.Cluster.Spec.ImageCatalogRef = "", &api.ImageCatalogRef{Series: "8.4"}
	w.Cluster.Status.Catalog = &api.CatalogStatus{Image: "mysql:8.4", Series: "8.4", Problem: "ImageCatalog images does not exist"}
	s := Decide(w.Snapshot).Status
	valid := meta.FindStatusCondition(s.Conditions, api.ConditionSpecValid)
	if valid.Status != metav1.ConditionFalse || !strings.Contains(valid.Message, "does not exist") || s.Image != "mysql:8.4" || s.Phase != api.PhaseReady {
		t.Errorf("condition %+v, image %q, phase %s", valid, s.Image, s.Phase)
	}
}
