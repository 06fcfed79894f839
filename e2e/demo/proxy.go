package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// withSidecar runs a switchover while a second application writes through the proxy. None of its writes may fail.
func (d *demo) withSidecar(ctx context.Context, switchover func() error) (err error) {
	var proxy *framework.Proxy
	err = d.say.step("sidecar: kubectl cnmsql proxy patch demo, for a second application", func() (err error) {
		proxy, err = d.env.StartProxy(ctx, d.cluster, framework.ProxyOptions{Name: "demo-application"})
		return err
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, proxy.Delete(context.WithoutCancel(ctx))) }()
	db := d.db.Through(proxy)
	db.Patience = maxDowntime
	writer, err := db.StartWriter(ctx, "proxied")
	if err != nil {
		return err
	}
	defer writer.Stop()
	before, _ := d.writer.Ledger.Errors()
	begin := time.Now()
	if err := switchover(); err != nil {
		return err
	}
	if err := writer.AwaitAcknowledged(ctx, time.Now(), maxDowntime); err != nil {
		return err
	}
	if failed, last := writer.Ledger.Errors(); failed > 0 {
		return fmt.Errorf("%d writes through the sidecar failed; the last: %w", failed, last)
	}
	pause := writer.Ledger.Gap(begin, time.Now())
	writer.Stop()
	missing, invented, err := writer.Verdict(ctx, d.db, d.cluster.Name+"-rw", time.Minute)
	if err != nil {
		return err
	}
	if len(missing)+len(invented) > 0 {
		return fmt.Errorf("of the writes through the sidecar, %d are missing and %d unexpected", len(missing), len(invented))
	}
	after, _ := d.writer.Ledger.Errors()
	d.say.note(fmt.Sprintf("failed writes: %d through demo-rw, 0 through the sidecar, which paused for %.2f s", after-before, pause.Seconds()))
	return nil
}
