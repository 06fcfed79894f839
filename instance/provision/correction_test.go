package provision

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/protocol"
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
