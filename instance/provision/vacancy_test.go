package provision

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"cnmsql.co/operator/internal/protocol"
)

func TestEveryFirstOriginWaitsForAVacantStoreOrTheUsersChoice(t *testing.T) {
	for _, origin := range []Origin{InitDB, Import, Seed, Recover, Join} {
		synctest.Test(t, func(t *testing.T) {
			var causes []protocol.Cause
			m := &provisioner{p: Plan{
				Origin:   func(context.Context) (Origin, error) { return Recover, nil },
				Progress: func(p *protocol.Provision) { causes = append(causes, p.Cause) },
				Vacant: func(context.Context) error {
					if len(causes) < 2 {
						return protocol.Failf(protocol.CauseArchiveExists, "an archive")
					}
					return nil
				},
			}}
			err := m.awaitVacancy(t.Context(), origin)
			waited := len(causes) > 2 && causes[0] == protocol.CauseArchiveExists && causes[len(causes)-1] == ""
			if replans := origin != Recover && origin != Join; waited == (origin == Join) || errors.Is(err, errReplan) != replans {
				t.Errorf("%s, until the user chose a recovery: reported %q and returned %v", origin, causes, err)
			}
		})
	}
}
