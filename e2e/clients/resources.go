package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/e2e/clients/internal/cost"
	"cnmsql.co/operator/e2e/framework"
)

// The targets for the sidecar's resources.
const (
	maxCPURatio = 1.3
	maxIdleMiB  = 100
	// maxGrowthMiB is what counts as constant memory. It leaves space for garbage collection.
	maxGrowthMiB = 16
)

const mysqlPort = 3306

// subject is the process that listens on a port of the sidecar's Pod.
func (b *bench) subject(s sidecar, pid, port int) cost.Subject {
	return cost.Subject{
		PID: pid, User: b.options.User, Password: b.options.Password,
		Dial: func(ctx context.Context) (net.Conn, error) { return s.DialPort(ctx, strconv.Itoa(port)) },
	}
}

func (b *bench) cpu(ctx context.Context, r *report) error {
	return b.withSidecar(ctx, func(s sidecar) error {
		primary := &corev1.Pod{}
		if err := b.e.Client.Get(ctx, named(s.primary), primary); err != nil {
			return fmt.Errorf("reading the primary's Pod: %w", err)
		}
		ours := b.subject(s, s.pid, mysqlPort)
		cipher, err := ours.Cipher(ctx)
		if err != nil {
			return err
		}
		pid, stop, err := cost.HAProxy{
			Programs: b.options.Programs, Dir: b.options.Dir, Cipher: cipher, ServerIP: primary.Status.PodIP, TerminatorIP: primary.Status.HostIP,
			Enter: s.enter, EnterTerminator: []string{b.e.Lab.Script, "exec", s.lost},
		}.Start(ctx)
		if err != nil {
			return err
		}
		times, err := b.alternate(ctx, ours, b.subject(s, pid, cost.TLSPort), b.subject(s, pid, cost.PlainPort))
		if err := errors.Join(err, stop()); err != nil {
			return err
		}
		r.header("proxy", "median CPU per query", "least", "most")
		for i, name := range []string{"sidecar, " + cipher, "HAProxy, " + cipher, "HAProxy, no TLS"} {
			r.line("| %s | %s | %s | %s |", name, median(times[i]), slices.Min(times[i]), slices.Max(times[i]))
		}
		ratio := median(times[0]).Seconds() / median(times[1]).Seconds()
		r.target(ratio <= maxCPURatio, "CPU per query is %.2f× HAProxy's with the same TLS (target: at most %g×)", ratio, maxCPURatio)
		return nil
	})
}

// alternate returns each side's CPU per query in every round. Each round begins with another side.
func (b *bench) alternate(ctx context.Context, sides ...cost.Subject) ([][]time.Duration, error) {
	for _, side := range sides {
		err := framework.Await(ctx, "a proxy to serve", writeWithin, func(ctx context.Context) (bool, string, error) {
			err := side.Prepare(ctx)
			return err == nil, "", err
		})
		if err != nil {
			return nil, err
		}
	}
	times := make([][]time.Duration, len(sides))
	for round := range b.rounds {
		for turn := range sides {
			i := (round + turn) % len(sides)
			d, err := sides[i].CPUPerQuery(ctx, b.queries)
			if err != nil {
				return nil, err
			}
			times[i] = append(times[i], d)
		}
		b.say("    round %d of %d", round+1, b.rounds)
	}
	return times, nil
}

func (b *bench) idleMemory(ctx context.Context, r *report) error {
	return b.withSidecar(ctx, func(s sidecar) error {
		m, err := b.subject(s, s.pid, mysqlPort).Idle(ctx, b.idle)
		if err != nil {
			return err
		}
		r.header("idle connections", "RSS before", "RSS with them", "of that, anonymous")
		r.line("| %d | %.1f MiB | %.1f MiB | %.1f MiB |", b.idle, m.Before.Total, m.Peak.Total, m.Peak.Anonymous)
		r.target(m.Peak.Total <= maxIdleMiB, "%d idle connections need %.1f MiB (target: at most %d MiB for 1,000)", b.idle, m.Peak.Total, maxIdleMiB)
		return nil
	})
}

func (b *bench) streamMemory(ctx context.Context, r *report) error {
	return b.withSidecar(ctx, func(s sidecar) error {
		r.header("result", "row size", "RSS before", "peak RSS", "time")
		var readings []float64
		for _, rowKiB := range []int{1, 8 << 10} {
			begin, rows := time.Now(), max(1, b.streamMiB<<10/rowKiB)
			m, err := b.subject(s, s.pid, mysqlPort).Stream(ctx, rows, rowKiB)
			if err != nil {
				return err
			}
			r.line("| %d MiB | %d KiB | %.1f MiB | %.1f MiB | %.1f s |", rows*rowKiB>>10, rowKiB, m.Before.Total, m.Peak.Total, time.Since(begin).Seconds())
			readings = append(readings, m.Before.Total, m.Peak.Total)
		}
		growth := slices.Max(readings) - readings[0]
		r.target(growth <= maxGrowthMiB, "RSS grows by %.1f MiB while the results stream (target: at most %d MiB)", growth, maxGrowthMiB)
		return nil
	})
}
