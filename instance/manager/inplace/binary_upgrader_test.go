package inplace

import (
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
)

// wanting returns the options of a manager whose Cluster names a binary.
func wanting(t *testing.T, binary []byte) UpgraderOptions {
	t.Helper()
	c := &api.Cluster{Spec: api.ClusterSpec{InPlaceInstanceManagerUpdates: true}}
	c.Status.OperatorExecutableHash, _ = hashOf(bytes.NewReader(binary))
	return UpgraderOptions{Dir: Directory(t.TempDir()), TestOutput: "ok", Cluster: func() *api.Cluster { return c }, Changed: func() {}}
}

func TestOnlyTheWantedWorkingBinaryIsAccepted(t *testing.T) {
	shell, err := os.ReadFile("/bin/sh")
	if err != nil {
		t.Fatal(err)
	}
	foreign := slices.Clone(shell)
	foreign[18]++
	reaper := mysqld.NewReaper(logr.Discard())
	defer reaper.Close()
	for name, tc := range map[string]struct {
		wanted, sent     []byte
		script           string
		accepted, blamed bool
	}{
		"good":                 {shell, shell, "echo ok", true, false},
		"wrong hash":           {foreign, shell, "echo ok", false, false},
		"another architecture": {foreign, foreign, "echo ok", false, true},
		"empty":                {nil, nil, "echo ok", false, true},
		"only a header":        {shell[:64], shell[:64], "echo ok", false, true},
		"truncated":            {shell[:8192], shell[:8192], "echo ok", false, true},
		"another program":      {shell, shell, "true", false, true},
		"fails":                {shell, shell, "echo ok; exit 1", false, true},
		"out of memory":        {shell, shell, "kill -KILL $$", false, false},
	} {
		o := wanting(t, tc.wanted)
		o.Reaper, o.TestArgs = reaper, []string{"-c", tc.script}
		err := NewUpgrader(o, "").Accept(t.Context(), bytes.NewReader(tc.sent))
		kept := o.Dir.read("instance") != ""
		restarted := NewUpgrader(o, "")
		if failed := restarted.Report().Failed; (err == nil) != tc.accepted || kept != tc.accepted || (failed != nil) != tc.blamed {
			t.Errorf("%s: error %v, kept %t, failure %+v", name, err, kept, failed)
		}
		if o.TestArgs[1] = "echo ok"; tc.blamed && restarted.Accept(t.Context(), bytes.NewReader(tc.sent)) == nil {
			t.Errorf("%s: accepted at the second upload", name)
		}
	}
}

func TestOnlyItsOwnFaultIsBlamedOnABinary(t *testing.T) {
	for name, tc := range map[string]struct{ starting, crash, want string }{
		"no upgrade":               {"", "", ""},
		"killed or stopped later":  {"", "a\n", ""},
		"a requested dump":         {"", "a\nSIGQUIT: quit\n", ""},
		"no takeover":              {"b", "a\n", "b"},
		"a panic":                  {"", "a\npanic: nil map\n", "a"},
		"the predecessor panicked": {"b", "a\npanic: nil map\n", "a"},
	} {
		if got, _ := blame(tc.starting, tc.crash); got != tc.want {
			t.Errorf("%s: blamed %q, want %q", name, got, tc.want)
		}
	}
}

func TestABlockedExecIsReportedAndLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := wanting(t, nil)
		o.Exec = func(_ context.Context, hash string) error {
			return errors.Join(o.Dir.Starting(hash), errors.New("busy"))
		}
		u := NewUpgrader(o, "")
		hash := u.Report().Wanted
		if err := store(o.Dir, bytes.NewReader(nil), hash); err != nil {
			t.Fatal(err)
		}
		u.busy.Lock()
		u.start(t.Context(), hash)
		if left, _ := os.ReadDir(string(o.Dir)); len(left) > 0 || u.Report().Waiting != "busy" {
			t.Errorf("left %v, and reports %+v", left, u.Report())
		}
	})
}
