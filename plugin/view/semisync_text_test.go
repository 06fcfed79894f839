package view

import (
	"fmt"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestALapseDoesNotHideThatCommitsWait(t *testing.T) {
	for reason, want := range map[string]string{api.ReasonSemiSyncStalled: "LAPSED: commits wait", api.ReasonSemiSyncOff: "NOT ACTIVE"} {
		s := Status{SemiSync: &SemiSync{Wanted: 1, Known: true}, Conditions: []Condition{{Type: api.ConditionReady, Reason: reason}}}
		var got string
		s.semiSyncText(func(_, format string, args ...any) { got = fmt.Sprintf(format, args...) })
		if !strings.HasPrefix(got, want) {
			t.Errorf("with the reason %s, the row is %q, want %q", reason, got, want)
		}
	}
}
