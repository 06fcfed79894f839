package replicacluster

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

type fakeLease struct {
	text, cluster string
	writes        int
	err           error
}

func (l *fakeLease) Recorded(string) string { return l.text }
func (l *fakeLease) ClusterUID() string     { return l.cluster }

func (l *fakeLease) Record(_ context.Context, _, text string) error {
	if l.err == nil {
		l.text, l.writes = text, l.writes+1
	}
	return l.err
}

func TestLossPassesToTheNextPrimary(t *testing.T) {
	lease := &fakeLease{cluster: "one", err: errors.New("conflict")}
	source := protocol.SourceAccess{Host: "east", Port: 3306}
	primary := func() *Connection {
		return &Connection{o: ConnectionOptions{Lease: lease, LossFile: filepath.Join(t.TempDir(), "loss.json")}}
	}
	expect := func(what string, c *Connection, a protocol.SourceAccess, want protocol.SourceReason) {
		t.Helper()
		var got protocol.SourceReason
		if p := c.recordedLoss(t.Context(), a); p != nil {
			got = p.Reason
		}
		if got != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
	first, second := primary(), primary()
	expect("no loss", first, source, "")
	first.losses.known = &loss{first.losses.scope, "0-1-7"}
	expect("a failed write of the Lease", first, source, api.ReasonSourceDiverged)
	lease.err = nil
	expect("its retry", first, source, api.ReasonSourceDiverged)
	expect("the next primary", second, source, api.ReasonSourceDiverged)
	if lease.writes != 1 {
		t.Errorf("%d writes of the Lease", lease.writes)
	}

	lease.text = ""
	expect("a restart with a new Lease", &Connection{o: second.o}, source, api.ReasonSourceDiverged)
	expect("the primary after that", primary(), source, api.ReasonSourceDiverged)

	expect("another source", second, protocol.SourceAccess{Host: "north", Port: 3306}, "")
	demoted := primary()
	demoted.o.Final = func() gtid.Set {
		set, _ := gtid.ParseAny("0-2-9")
		return set
	}
	expect("a later demotion", demoted, source, "")
	lease.cluster = "two"
	expect("a recreated Cluster", primary(), source, "")
	lease.text = "{"
	expect("a damaged record", primary(), source, api.ReasonSourceNotChecked)
}
