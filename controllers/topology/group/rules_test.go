package group_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/controllers/topology/group"
)

// Users search logs for these codes, so none may be renamed.
func TestGroupRuleCodesAreStable(t *testing.T) {
	want := strings.Fields(`StatusLost NoPrimary Bootstrapping GroupDown Hibernated SwitchoverRunning NoAgreedView PrimaryStopping
		PrimaryFenced SwitchoverRequested PrimaryOpening PrimaryUnroutable PrimaryStorageFailed SwitchoverWaiting PrimaryCordoned PrimaryRestart Failback PrimaryHealthy`)
	var got []string
	for _, r := range group.Rules {
		got = append(got, r.Code)
		if r.Does == "" || len(r.Does) > 110 {
			t.Errorf("%s needs a description of one line, has %q", r.Code, r.Does)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
