package v1alpha1_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
)

func withStore(v *api.BackupVerification) *api.Cluster {
	c := minimal()
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "backups"}}, Verification: v.DeepCopy()}
	return c
}

func TestNewClustersAreVerifiedWeeklyAtDifferentTimes(t *testing.T) {
	slots := map[time.Time]bool{}
	for i := range 20 {
		c := withStore(nil)
		c.Name = fmt.Sprint("shop-", i)
		c.DefaultStored(nil)
		s, err := schedule.Parse(c.Spec.Backup.Verification.Schedule, "")
		if err != nil {
			t.Fatal(err)
		}
		first := s.Next(time.Unix(0, 0).UTC())
		if period := s.Next(first).Sub(first); period != 7*24*time.Hour {
			t.Errorf("%s is verified every %s", c.Name, period)
		}
		slots[first] = true
	}
	if len(slots) < 15 {
		t.Errorf("20 Clusters share %d slots", len(slots))
	}
}

func TestDefaultVerificationIsStoredInNewClustersOnly(t *testing.T) {
	created := withStore(nil)
	created.DefaultStored(nil)
	weekly, off := created.Spec.Backup.Verification, &api.BackupVerification{Enabled: new(false)}
	own := &api.BackupVerification{Schedule: "0 0 5 * * *"}
	withoutStore := func(v *api.BackupVerification) *api.Cluster {
		c := withStore(v)
		c.Spec.Backup.Store = api.Store{}
		return c
	}
	for name, tc := range map[string]struct {
		before, after *api.Cluster
		want          *api.BackupVerification
	}{
		"new without a store":       {nil, withoutStore(nil), nil},
		"new and turned off":        {nil, withStore(off), off},
		"new and on request only":   {nil, withStore(&api.BackupVerification{}), &api.BackupVerification{}},
		"existing":                  {withStore(nil), withStore(nil), nil},
		"existing gets a store":     {minimal(), withStore(nil), nil},
		"replaced by its manifest":  {created, withStore(nil), weekly},
		"turned off later":          {created, withStore(off), off},
		"the store is removed":      {created, withoutStore(weekly), nil},
		"the user's own is removed": {withStore(own), withStore(nil), nil},
	} {
		tc.after.DefaultStored(tc.before)
		tc.after.Default()
		if diff := cmp.Diff(tc.want, tc.after.Spec.Backup.Verification); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
