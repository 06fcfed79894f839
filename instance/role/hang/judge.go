package hang

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// Every is the interval between two samples.
	Every = 250 * time.Millisecond
	// maxGap is the most that one sample can add to a timer.
	maxGap = time.Second

	// StoppedAfter is the timeout of a process that a signal or a debugger has stopped.
	StoppedAfter = 2500 * time.Millisecond
	// EvidentAfter is that of a stalled disk, which the kernel shows too.
	EvidentAfter = 3500 * time.Millisecond
	// IdleAfter is the timeout of the other hangs while the process does nothing.
	IdleAfter = 10 * time.Second
	// ActiveAfter applies while it computes or reads, but writes nothing.
	ActiveAfter = 2 * time.Minute

	// slowestFlush is the rate, in bytes a second, at which a device is assumed to flush its write cache. It completes
	// no request meanwhile. longestFlush bounds that allowance.
	slowestFlush = 16 << 20
	longestFlush = time.Minute
)

// Sample describes a mysqld process since the previous sample.
type Sample struct {
	// At is a monotonic time.
	At time.Duration
	// Stopped is true if a signal or a debugger has stopped the process.
	Stopped bool
	// Wrote is true if it wrote to a disk or committed. Active is true if it used or waited for a processor or a disk.
	Wrote, Active bool
	// Silent is true if it has finished starting, and answers neither queries nor new connections.
	Silent bool
	// Committing are the sessions in a commit. It is empty if they may wait for a lock, a replica or disk space.
	Committing []uint64
	// Disks has one entry for each volume, always in the same order.
	Disks []Disk
}

// Disk describes a volume and its block device. The zero value is a volume that works.
type Disk struct {
	// Stalled is true if the manager's test write is pending and the device has completed no write.
	Stalled bool
	// InFlight is true if the device has requests. A frozen file system sends it none.
	InFlight bool
	// Written is the number of bytes whose writes it completed.
	Written uint64
}

// Judge follows one mysqld process. The zero value is ready for use.
type Judge struct {
	sampled         bool
	at              time.Duration
	stopped         time.Duration
	silent, commits overdue
	committing      []uint64
	disks           []diskTimer
	hungFor         time.Duration
}

// Verdict is how a server hangs, and for how long that has been known. The zero value is no hang.
type Verdict struct {
	Hang protocol.Hang
	For  time.Duration
}

// Observe takes the next sample.
func (j *Judge) Observe(s Sample) Verdict {
	var step time.Duration
	if j.sampled {
		step = min(s.At-j.at, maxGap)
	}
	j.sampled, j.at = true, s.At

	j.stopped = lasts(j.stopped, s.Stopped, step)
	j.silent.track(s.Silent && !s.Wrote, s.Active, step)
	j.commits.track(j.sameCommit(s.Committing) && !s.Wrote, s.Active, step)
	var hang protocol.Hang
	switch stalled := j.diskStalled(s.Disks, step); {
	case j.stopped >= StoppedAfter:
		hang = protocol.HangStopped
	case stalled:
		hang = protocol.HangDisk
	case j.silent.expired:
		hang = protocol.HangUnresponsive
	case j.commits.expired:
		hang = protocol.HangCommits
	}
	j.hungFor = lasts(j.hungFor, hang != "", step)
	return Verdict{hang, j.hungFor}
}

// sameCommit reports whether one session has been committing in every sample since the timer started.
func (j *Judge) sameCommit(now []uint64) bool {
	j.committing = slices.DeleteFunc(j.committing, func(id uint64) bool { return !slices.Contains(now, id) })
	if len(j.committing) > 0 {
		return true
	}
	j.committing = slices.Clone(now)
	return false
}

// diskTimer is how long a disk has stalled, and how long it may need to flush what it has accepted.
type diskTimer struct{ stalled, flush time.Duration }

func (j *Judge) diskStalled(disks []Disk, step time.Duration) (stalled bool) {
	for n, d := range disks {
		if n == len(j.disks) {
			j.disks = append(j.disks, diskTimer{})
		}
		t := &j.disks[n]
		accepted := time.Duration(float64(d.Written) / slowestFlush * float64(time.Second))
		t.flush = min(max(t.flush-step, 0)+accepted, longestFlush)
		t.stalled = lasts(t.stalled, d.Stalled, step)
		stalled = stalled || t.stalled >= EvidentAfter && (!d.InFlight || t.flush == 0)
	}
	return stalled
}

// overdue times something that the server should have done. Once expired, it stays so until that is done.
type overdue struct {
	total, idle time.Duration
	expired     bool
}

func (o *overdue) track(pending, active bool, step time.Duration) {
	o.total, o.idle = lasts(o.total, pending, step), lasts(o.idle, pending && !active, step)
	o.expired = pending && (o.expired || o.idle >= IdleAfter || o.total >= ActiveAfter)
}

func lasts(so time.Duration, still bool, step time.Duration) time.Duration {
	if !still {
		return 0
	}
	return so + step
}
