package role_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

func TestPrimaryNeverWaitsForFewerAcksThanPublished(t *testing.T) {
	said := role.Intent{Known: true, CurrentPrimary: "a", Generation: 3, AckCount: 2}
	for name, tc := range map[string]struct {
		instance string
		semiSync bool
		change   func(*role.Intent, *protocol.SemiSyncSettings)
		says     string
	}{
		"as many":         {"a", true, func(*role.Intent, *protocol.SemiSyncSettings) {}, ""},
		"more":            {"a", true, func(_ *role.Intent, s *protocol.SemiSyncSettings) { s.WaitFor = 3 }, ""},
		"fewer":           {"a", true, func(_ *role.Intent, s *protocol.SemiSyncSettings) { s.WaitFor = 1 }, "reaching 2 replicas"},
		"only announced":  {"a", true, func(i *role.Intent, s *protocol.SemiSyncSettings) { i.AcksBeginWith, s.WaitFor = 2, 1 }, "reaching 2 replicas"},
		"a replica":       {"b", true, func(*role.Intent, *protocol.SemiSyncSettings) {}, "b is not the primary"},
		"a stale request": {"a", true, func(_ *role.Intent, s *protocol.SemiSyncSettings) { s.Generation = 2 }, "the current generation is 3, not 2"},
		"nothing waits":   {"a", false, func(*role.Intent, *protocol.SemiSyncSettings) {}, "not configured"},
		"nothing is seen": {"a", true, func(i *role.Intent, _ *protocol.SemiSyncSettings) { *i = role.Intent{} }, "not the primary"},
	} {
		i, want := said, protocol.SemiSyncSettings{WaitFor: 2, Generation: 3}
		tc.change(&i, &want)
		why := role.AcksRefused(tc.instance, tc.semiSync, i, want)
		if (why == "") != (tc.says == "") || !strings.Contains(why, tc.says) {
			t.Errorf("%s: %q, want %q", name, why, tc.says)
		}
	}
}
