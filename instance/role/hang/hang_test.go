package hang

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// firstHang samples for an hour, and returns the first verdict and its time.
func firstHang(sample func(at time.Duration) Sample) (protocol.Hang, time.Duration) {
	var j Judge
	for at := time.Duration(0); at < time.Hour; at += Every {
		s := sample(at)
		s.At += at
		if v := j.Observe(s); v.Hang != "" {
			return v.Hang, at
		}
	}
	return "", 0
}

func TestHungDiffersFromBusy(t *testing.T) {
	always := func(s Sample) func(time.Duration) Sample { return func(time.Duration) Sample { return s } }
	afterBurst := func(d Disk) func(time.Duration) Sample {
		return func(at time.Duration) Sample {
			if at == 0 {
				return Sample{Disks: []Disk{{Written: 512 << 20}}}
			}
			return Sample{Disks: []Disk{d}}
		}
	}
	for name, tc := range map[string]struct {
		sample func(time.Duration) Sample
		hang   protocol.Hang
		after  time.Duration
	}{
		"idle":                       {always(Sample{}), "", 0},
		"stopped":                    {always(Sample{Stopped: true, Wrote: true}), protocol.HangStopped, StoppedAfter},
		"deadlocked":                 {always(Sample{Silent: true}), protocol.HangUnresponsive, IdleAfter},
		"spinning":                   {always(Sample{Silent: true, Active: true}), protocol.HangUnresponsive, ActiveAfter},
		"overloaded":                 {always(Sample{Silent: true, Wrote: true}), "", 0},
		"a stuck commit":             {always(Sample{Committing: []uint64{7}}), protocol.HangCommits, IdleAfter},
		"a large commit":             {always(Sample{Committing: []uint64{7}, Wrote: true}), "", 0},
		"one commit after another":   {func(at time.Duration) Sample { return Sample{Committing: []uint64{uint64(at / time.Second)}} }, "", 0},
		"the second disk stalls":     {always(Sample{Disks: []Disk{{}, {Stalled: true, InFlight: true}}}), protocol.HangDisk, EvidentAfter},
		"a slow disk":                {func(at time.Duration) Sample { return Sample{Disks: []Disk{{Stalled: at%(3*time.Second) != 0}}} }, "", 0},
		"a disk that flushes":        {afterBurst(Disk{Stalled: true, InFlight: true}), protocol.HangDisk, 32 * time.Second},
		"frozen after a large write": {afterBurst(Disk{Stalled: true}), protocol.HangDisk, EvidentAfter},
	} {
		t.Run(name, func(t *testing.T) {
			if hang, after := firstHang(tc.sample); hang != tc.hang || after != tc.after {
				t.Errorf("%q after %s, want %q after %s", hang, after, tc.hang, tc.after)
			}
		})
	}
}

func TestPauseOfTheManagerIsNoHang(t *testing.T) {
	var j Judge
	j.Observe(Sample{Silent: true})
	if v := j.Observe(Sample{At: time.Hour, Silent: true, Stopped: true}); v.Hang != "" {
		t.Errorf("%+v", v)
	}
}

func TestKillDue(t *testing.T) {
	replacing := &api.Cluster{}
	replacing.Status.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, From: "c-1", Generation: 1}
	group := &api.Cluster{}
	group.Spec.Replication.Mode = api.ReplicationGroup
	group.Status.CurrentPrimary, group.Status.InstanceNames = "c-1", []string{"c-1", "c-2", "c-3"}
	for name, tc := range map[string]struct {
		verdict  Verdict
		cluster  *api.Cluster
		instance string
		kills    int
		due      bool
	}{
		"a working primary is replaced": {Verdict{}, replacing, "c-1", 0, false},
		"a hung primary is replaced":    {Verdict{Hang: protocol.HangDisk}, replacing, "c-1", 0, true},
		"a replica hangs meanwhile":     {Verdict{Hang: protocol.HangStopped}, replacing, "c-2", 0, false},
		"it has hung for long":          {Verdict{protocol.HangStopped, RestartAfter}, nil, "c-1", 0, true},
		"it hangs again":                {Verdict{protocol.HangStopped, RestartAfter}, nil, "c-1", 1, false},
		"the backoff has a limit":       {Verdict{protocol.HangStopped, 8 * time.Minute}, nil, "c-1", 99, true},
		"a restart cannot fix a disk":   {Verdict{protocol.HangDisk, time.Hour}, nil, "c-1", 0, false},
		"a group's primary":             {Verdict{protocol.HangDisk, Grace}, group, "c-1", 0, true},
		"a group's secondary":           {Verdict{protocol.HangDisk, Grace}, group, "c-2", 0, false},
		"the same, later":               {Verdict{protocol.HangDisk, RestartAfter}, group, "c-2", 0, true},
	} {
		if due := KillDue(tc.verdict, tc.cluster, tc.instance, tc.kills); due != tc.due {
			t.Errorf("%s: %t", name, due)
		}
	}
}

func TestStalledDiskDoesNotCostAGroupItsMajority(t *testing.T) {
	for members, spared := range map[int]bool{2: true, 3: false} {
		if got := KeepsMajority(Verdict{Hang: protocol.HangDisk}, &protocol.Group{Members: make([]protocol.GroupMember, members)}); got != spared {
			t.Errorf("%d members: %t", members, got)
		}
	}
}
