package archiver

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func TestDataBeyondTheNominalSizeLeavesSpaceForLogs(t *testing.T) {
	if u := nominalUsage(100, 40, 50); !u.AtLeast(EarlyPurgeAt) {
		t.Errorf("logs fill the volume: %+v", u)
	}
	if u := nominalUsage(100, 1000, 250); u.AtLeast(EarlyPurgeAt) {
		t.Errorf("the data has outgrown the volume: %+v", u)
	}
}

func TestAWalkIsSkippedOnlyBrieflyAndWhileNothingChanges(t *testing.T) {
	const used, requested = 5 << 30, 1 << 30
	now := time.Unix(1e9, 0)
	q := quiet{used: used, requested: requested, until: now.Add(quietFor)}
	if !q.holds(used+4096, requested, now) {
		t.Error("a heartbeat write causes a walk")
	}
	for change, skipped := range map[string]bool{
		"growth":   q.holds(used+2<<20, requested, now),
		"a purge":  q.holds(used-2<<20, requested, now),
		"a resize": q.holds(used, 2*requested, now),
		"quietFor": q.holds(used, requested, q.until),
	} {
		if skipped {
			t.Errorf("no walk after %s", change)
		}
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
		if _, allowed, err := p.gather(t.Context(), c, Usage{Used: 100}); allowed || err != nil {
			t.Errorf("%d s, %v: allowed %v, %v", seconds, parameters, allowed, err)
		}
	}
}

func TestBinaryLogsAreMeasuredBetweenTheListingsOfTheirDirectory(t *testing.T) {
	var m logMeter
	dir, now := t.TempDir(), time.Unix(1e9, 0)
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("binlog.index", "./binlog.000001\n")
	before := m.usage(dir, now)
	write("binlog.000001", strings.Repeat("x", 5000))
	write("relay.000001", strings.Repeat("x", 8000))
	if added := m.usage(dir, now) - before; added != 5000 {
		t.Errorf("%d more bytes before the next listing, want the binary log's 5000", added)
	}
	if added, want := m.usage(dir, now.Add(time.Second))-before, 5000+spaceOf(filepath.Join(dir, "relay.000001")); added != want {
		t.Errorf("%d more bytes after the next listing, want %d with the relay log", added, want)
	}
}
