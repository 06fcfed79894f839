package main

import (
	"testing"

	"cnmsql.co/operator/e2e/lab/internal/state"
)

func TestAStartIsAbandonedOnlyWhenItsCommandHasExited(t *testing.T) {
	l := lab{dir: state.Dir(t.TempDir())}
	if l.startWasAbandoned() {
		t.Error("a ready lab counts as abandoned")
	}
	marker, err := l.markStarting()
	if err != nil {
		t.Fatal(err)
	}
	if l.startWasAbandoned() {
		t.Error("a start in progress counts as abandoned")
	}
	marker.Close()
	if !l.startWasAbandoned() {
		t.Error("an interrupted start was not noticed")
	}
}
