package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/clients/internal/fleet"
	"cnmsql.co/operator/e2e/framework"
)

// sidecar is a proxy on the surviving node of a placement.
type sidecar struct {
	*framework.Proxy
	placement
	pid int
	// enter is the command prefix that enters its network namespace.
	enter []string
}

// withSidecar calls use with a new sidecar, so that no part inherits another's memory or counters.
func (b *bench) withSidecar(ctx context.Context, use func(sidecar) error) error {
	p, err := b.place(ctx)
	if err != nil {
		return err
	}
	proxy, err := b.e.StartProxy(ctx, cluster, framework.ProxyOptions{Node: p.survivor})
	if err != nil {
		return fmt.Errorf("starting the sidecar: %w", err)
	}
	pid, pidErr := proxy.PID()
	network, err := proxy.NetNS()
	if err := errors.Join(pidErr, err); err != nil {
		return err
	}
	b.say("    sidecar on %s, primary %s on %s", p.survivor, p.primary, p.lost)
	useErr := use(sidecar{Proxy: proxy, placement: p, pid: pid, enter: []string{"nsenter", "--net=" + network}})
	metrics, err := proxy.Metrics(ctx)
	for line := range strings.SplitSeq(metrics, "\n") {
		if strings.HasPrefix(line, "cnmsql_proxy_sessions_") && !strings.HasSuffix(line, " 0") {
			b.progress(line)
		}
	}
	return errors.Join(useErr, err, proxy.Delete(ctx))
}

// behind returns the options of the five drivers with default settings behind a sidecar.
func (b *bench) behind(s sidecar, run string) fleet.Options {
	o := b.options
	o.Run, o.Enter, o.Settings = run, s.enter, []fleet.Settings{fleet.Defaults}
	o.Host, o.Address, o.CA = "127.0.0.1", "127.0.0.1", nil
	return o
}

// withClients calls use while the clients write, and then verifies their writes.
func (b *bench) withClients(ctx context.Context, o fleet.Options, use func(fleet.Fleet) error) error {
	clients, err := fleet.Start(ctx, o)
	if err != nil {
		return err
	}
	if err = awaitWriting(ctx, clients, time.Time{}); err == nil {
		err = use(clients)
	}
	return errors.Join(err, clients.Stop(), b.verify(ctx, clients))
}
