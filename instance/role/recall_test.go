package role_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
)

func TestRecalledPrimaryStartsAndIsCutOnlyToWhatItsSuccessorHolds(t *testing.T) {
	elected := written(t, "1-20").String()
	for name, tc := range map[string]struct {
		change func(*role.Crash, *api.PrimaryTransition)
		want   role.Recovery
	}{
		"recalled":                   {func(*role.Crash, *api.PrimaryTransition) {}, role.TruncateTail},
		"not recalled":               {func(_ *role.Crash, t *api.PrimaryTransition) { t.Recalled = false }, role.AwaitSuccessor},
		"known from a cache":         {func(c *role.Crash, _ *api.PrimaryTransition) { c.Live = false }, role.AwaitSuccessor},
		"the election may lose":      {func(_ *role.Crash, t *api.PrimaryTransition) { t.Lossless = false }, role.KeepTail},
		"a switchover":               {func(_ *role.Crash, t *api.PrimaryTransition) { t.ElectedGTIDSet = "" }, role.KeepTail},
		"a lapse before the record":  {func(c *role.Crash, _ *api.PrimaryTransition) { c.Acks.Exempt = written(t, "1-21") }, role.KeepTail},
		"a record of another tenure": {func(c *role.Crash, _ *api.PrimaryTransition) { c.Acks.Generation = 1 }, role.KeepTail},
		"MariaDB":                    {func(c *role.Crash, _ *api.PrimaryTransition) { c.Cuts = false }, role.KeepTail},
		"MariaDB, not recalled":      {func(c *role.Crash, t *api.PrimaryTransition) { c.Cuts, t.Recalled = false, false }, role.AwaitSuccessor},
	} {
		crash := role.Crash{Instance: "a", Unclean: true, Cuts: true, Live: true, Acks: role.AckRecord{Generation: 2, Exempt: written(t, "1-10")}}
		cluster := rewindable()
		cluster.Status.PromotionGTIDExecuted = written(t, "1-10").String()
		cluster.Status.PrimaryTransition = &api.PrimaryTransition{From: "a", To: "b", Generation: 3, Lossless: true, Recalled: true, ElectedGTIDSet: elected}
		tc.change(&crash, cluster.Status.PrimaryTransition)
		crash = crash.WithCluster(cluster)
		if got := role.DecideRecovery(crash); got != tc.want || got == role.TruncateTail && crash.Keep.String() != elected {
			t.Errorf("%s: %s, keeping %v; want %s", name, got, crash.Keep, tc.want)
		}
	}
}
