package facts

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/requests"
)

func TestRequestedDeletionCountsAsACordonForAShortTime(t *testing.T) {
	for value, want := range map[string]bool{
		start.Format(time.RFC3339):                   true,
		start.Add(-time.Minute).Format(time.RFC3339): false,
		start.Add(time.Hour).Format(time.RFC3339):    false,
		"soon": false,
	} {
		pod := aPod("c1-1")
		pod.Annotations = map[string]string{requests.DeletionAnnotation: value}
		got := read(start, aCluster(), pod).Snapshot().Instances[0].Pod
		if got.Cordoned != want || got.DeletionRequested != want {
			t.Errorf("annotated with %q: cordoned %t, deletion requested %t, want %t", value, got.Cordoned, got.DeletionRequested, want)
		}
	}
}
