package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/procfs"

	"cnmsql.co/operator/internal/clock"
)

// The host's load is checked at each multiple of capacityStep Clusters. The limits leave enough for another step and for
// a restart of the operator. On a saturated host, Leases would expire without a fault.
const (
	capacityStep   = 50
	capacityWindow = 10 * time.Second
	maxBusy        = 0.7
	maxOpenFiles   = 0.85
	minAvailable   = 3 << 30
)

// load is what a fleet at rest takes of the host.
type load struct {
	// busy is a share of the CPU time, and openFiles a share of this process's limit.
	busy, openFiles float64
	// available is the remaining memory, in bytes.
	available uint64
}

// shortage returns why the fleet must not grow; empty if it can.
func (l load) shortage() string {
	switch {
	case l.available < minAvailable:
		return fmt.Sprintf("only %d MiB of memory are available", l.available/mebibyte)
	case l.busy > maxBusy:
		return fmt.Sprintf("the host's CPUs are %.0f%% busy", l.busy*100)
	case l.openFiles > maxOpenFiles:
		return "the limit of open files is near (ulimit -Hn)"
	}
	return ""
}

func (b *bench) measureLoad(ctx context.Context) (load, error) {
	fs, err := procfs.NewDefaultFS()
	self, selfErr := procfs.Self()
	if err := errors.Join(err, selfErr, b.awaitReady(ctx, b.clusters)); err != nil {
		return load{}, err
	}
	clock.Sleep(ctx, capacityWindow/2) // the newest Clusters are still settling
	before, beforeErr := fs.Stat()
	clock.Sleep(ctx, capacityWindow)
	after, afterErr := fs.Stat()
	memory, memoryErr := fs.Meminfo()
	files, filesErr := self.FileDescriptorsLen()
	limits, limitsErr := self.Limits()
	if err := errors.Join(beforeErr, afterErr, memoryErr, filesErr, limitsErr, ctx.Err()); err != nil {
		return load{}, fmt.Errorf("measuring the host's load: %w", err)
	}
	return load{busyShare(before.CPUTotal, after.CPUTotal), float64(files) / float64(limits.OpenFiles), *memory.MemAvailableBytes}, nil
}

func busyShare(before, after procfs.CPUStat) float64 {
	return 1 - (after.Idle-before.Idle)/(cpuTime(after)-cpuTime(before))
}
