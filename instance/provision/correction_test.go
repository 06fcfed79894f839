package provision

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/protocol"
)

func TestACorrectedRequestEndsOnePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := Plan{FirstBackoff: time.Minute, MaxBackoff: time.Minute, Progress: func(*protocol.Provision) {}}
		m := &provisioner{p: p, backoff: p.newBackoff(), attempted: protocol.Recovery{BackupID: "wrong"}}
		m.reread = func(context.Context) (protocol.Recovery, error) { return protocol.Recovery{BackupID: "right"}, nil }
		for _, short := range []bool{true, false} {
			begun := time.Now()
			if err := m.failed(t.Context(), errors.New("no such backup")); err != nil || (time.Since(begun) == pollInterval) != short {
				t.Errorf("paused for %s (%v); expected a short pause: %t", time.Since(begun), err, short)
			}
		}
	})
}

func TestAnAbandonedRecoveryNoLongerBlocksTheCluster(t *testing.T) {
	var last protocol.Provision
	m := &provisioner{cause: protocol.CauseBackupNotFound, lastError: "no backup", p: Plan{
		Layout:   volume.Layout{State: t.TempDir(), Data: t.TempDir()},
		Progress: func(p *protocol.Provision) { last = *p },
		Accounts: func(context.Context) (Accounts, error) { return Accounts{}, nil },
		Command:  func(context.Context) (mysqld.Command, error) { return mysqld.Command{}, errors.New("no server") },
	}}
	if err := m.createData(t.Context()); last.Step != protocol.StepInitialising || last.Cause != "" || last.LastError != "" {
		t.Errorf("reported %+v (%v)", last, err)
	}
}
