package supervisor

import (
	"context"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/backup/archiver"
	"cnmsql.co/operator/instance/mycnf"
)

func TestDataBeyondTheNominalSizeLeavesSpaceForLogs(t *testing.T) {
	if u := nominalUsage(100, 40, 50); !u.AtLeast(archiver.EarlyPurgeAt) {
		t.Errorf("logs fill the volume: %+v", u)
	}
	if u := nominalUsage(100, 1000, 250); u.AtLeast(archiver.EarlyPurgeAt) {
		t.Errorf("the data has outgrown the volume: %+v", u)
	}
}

func TestANominalUsageIsNotRepeated(t *testing.T) {
	var g gauge
	dir, now := t.TempDir(), time.Unix(1e9, 0)
	for _, want := range []int{2, 1} {
		if usages, err := g.read(dir, 1<<20, now); err != nil || len(usages) != want {
			t.Errorf("%+v (%v), want %d usages", usages, err, want)
		}
	}
}

func TestNothingIsPurgedIfTheUserTurnsTheExpiryOff(t *testing.T) {
	for seconds, parameters := range map[uint64]map[string]string{0: nil, 60: {"binlog-expire-logs-auto-purge": "OFF"}} {
		p := &Purger{Source: &Source{}, ReadRetention: func(context.Context) (mycnf.BinlogRetention, error) {
			return mycnf.BinlogRetention{ExpireSeconds: seconds}, nil
		}}
		c := &api.Cluster{Spec: api.ClusterSpec{MySQL: api.MySQLConfiguration{Parameters: parameters}}}
		if _, allowed, err := p.gather(t.Context(), c, archiver.Usage{Used: 100}, nil); allowed || err != nil {
			t.Errorf("%d s, %v: allowed %v, %v", seconds, parameters, allowed, err)
		}
	}
}
