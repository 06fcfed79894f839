package scale

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheDefaultCasesFollowTheSize(t *testing.T) {
	const want = "[rows=2Gi rows=20Gi tables=2000 tables=20000 logs=4000 logs=40000 sessions=300 sessions=3000 burst=256Mi]"
	if cases, err := parseCases("", "2GiB"); err != nil || fmt.Sprint(cases) != want {
		t.Errorf("2GiB gave %v and error %v, want %s", cases, err, want)
	}
}

func TestBadFlagsAreRefused(t *testing.T) {
	for _, flag := range []string{"-cases=row=1", "-cases=rows", "-cases=tables=0", "-cases=logs=40", "-size=big", "-steps=joins", "-disk-mib=0"} {
		if _, err := parseOptions([]string{flag}); err == nil {
			t.Errorf("%s was accepted", flag)
		}
	}
}

func TestAChosenStepBringsItsBaseline(t *testing.T) {
	var got []string
	for _, s := range plan(logs, []string{stepCommits, stepArchive}) {
		got = append(got, s.name)
	}
	if want := []string{"create", "load", "throttle", stepFewLogs, "add-logs", stepCommits, "check"}; !slices.Equal(got, want) {
		t.Errorf("the plan is %v, want %v", got, want)
	}
}

func TestOneLongStallShowsInThePercentile(t *testing.T) {
	start := time.Unix(0, 0)
	now := start.Add(5 * time.Second)
	commits := []commit{{began: start, ended: now}}
	for range 999 {
		commits = append(commits, commit{began: now, ended: now.Add(time.Millisecond)})
		now = now.Add(time.Millisecond)
	}
	f := figures{}
	f.addCommits(commits, start, start.Add(10*time.Second))
	if f[figureP99] < 4000 || f[figureGap] != 5 || f[figureRate] != 100 {
		t.Errorf("got %v, want a p99 above 4 s, a gap of 5 s and 100 commits/s", f)
	}
}

func TestTargetsCompareTheLatestResultsOfOneFlavor(t *testing.T) {
	path, small, large := filepath.Join(t.TempDir(), "results"), benchCase{rows, 1}, benchCase{rows, 10}
	for _, r := range []result{
		{Case: small, Step: stepJoin, Seconds: 1},
		{Case: small, Step: stepJoin, Seconds: 10, Memory: figures{"manage": 10}},
		{Case: small, Step: stepJoin, Seconds: 1, Flavor: "mariadb"},
		{Case: large, Step: stepAlone, Figures: figures{figureRate: 100}},
		{Case: large, Step: stepJoin, Seconds: 110, Memory: figures{"manage": 14}, Figures: figures{figureRate: 79}},
		{Case: large, Step: stepBackup, Error: "no space"},
	} {
		if err := appendResult(path, r); err != nil {
			t.Fatal(err)
		}
	}
	all, err := readResults(path)
	var got []string
	for _, target := range targets(all) {
		got = append(got, fmt.Sprint(target.bound, target.met()))
	}
	if want := []string{"11 true", "1.3 false", "0.8 false", "0 false"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the verdicts are %q with error %v, want %q", got, err, want)
	}
}

func TestOnlyWholeCSIVolumesAreThrottled(t *testing.T) {
	got := loopDevices(`1 0 7:3 / /var/lib/mysql rw - xfs /dev/loop3 rw
2 0 7:4 /pvc-1 /shared rw - xfs /dev/loop4 rw
3 0 254:0 / /host rw - xfs /dev/vda rw
`)
	if want := map[string]string{"7:3": "/dev/loop3"}; !maps.Equal(got, want) {
		t.Errorf("the devices are %v, want %v", got, want)
	}
}

func TestTheLinkDelaysALargeRequestOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, front := net.Pipe()
		back, server := net.Pipe()
		l := &link{dial: func(context.Context) (net.Conn, error) { return back, nil }}
		l.latency.Store(int64(time.Second))
		go l.relay(t.Context(), front)
		started := time.Now()
		client.Write(make([]byte, 4*mebibyte))
		client.Close()
		if n, _ := io.Copy(io.Discard, server); n != 4*mebibyte || time.Since(started) != time.Second {
			t.Errorf("%d bytes arrived after %s, want 4 MiB after 1s", n, time.Since(started))
		}
	})
}
