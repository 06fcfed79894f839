package protocol

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReportWithoutReadOnlyFieldsIsRejected(t *testing.T) {
	for _, text := range []string{
		`{}`, `{"serverUUID": "u"}`, `{"readOnly": true}`, `{"superReadOnly": true}`,
		`{"readOnly": null, "superReadOnly": true}`, `{"readOnly": true, "superReadOnly": null}`,
	} {
		if r, err := ParseReport([]byte(`{"mysql": ` + text + `}`)); !errors.Is(err, errReadOnlyMissing) || r != nil {
			t.Errorf("%s: %+v, %v", text, r, err)
		}
	}
	for _, text := range []string{`{"readOnly": "OFF", "superReadOnly": false}`, `{"readOnly": 0, "superReadOnly": 0}`} {
		if r, err := ParseReport([]byte(`{"mysql": ` + text + `}`)); err == nil || r != nil {
			t.Errorf("%s: %+v, no error", text, r)
		}
	}
}

func TestReportRoundTrip(t *testing.T) {
	for name, want := range map[string]*Report{
		"no server": {Instance: "c-1", Server: Server{State: ServerDown}},
		"a primary": {Instance: "c-1", MySQL: &MySQL{ServerUUID: "u", SemiSync: SemiSync{SourceEnabled: true, WaitFor: 2}}},
		"a replica": {Instance: "c-2", Sequence: 7, MySQL: &MySQL{
			ServerUUID: "v", ReadOnly: true, SuperReadOnly: true, Offline: true, Replication: &Replication{SourceHost: "c-1", IORunning: true},
		}},
	} {
		raw, err := json.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := ParseReport(raw)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
}
