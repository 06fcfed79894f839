package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Statements of the script.
const (
	closeWrites  = "SET GLOBAL super_read_only = ON"
	openWrites   = "SET GLOBAL super_read_only = OFF, GLOBAL read_only = OFF"
	awaitApplied = "SELECT WAIT_FOR_EXECUTED_GTID_SET(?, 4)"
	executed     = "SELECT @@GLOBAL.gtid_executed"
	received     = "SELECT COALESCE(MAX(received_transaction_set), '') FROM performance_schema.replication_connection_status"
	// sleep ends before the connection's read timeout.
	sleep = "DO SLEEP(4)"
)

// follow makes a server a replica of another, whatever its role was.
func (s *script) follow(ctx context.Context, name, source string) error {
	return s.exec(ctx, name, closeWrites, "STOP REPLICA",
		"SET GLOBAL rpl_semi_sync_source_enabled = OFF", "SET GLOBAL rpl_semi_sync_replica_enabled = ON",
		s.changeSource(source)+", SOURCE_AUTO_POSITION = 1", "START REPLICA")
}

// repoint changes a replica's source. It keeps the applier running: stopping it takes a minute if the former source
// died in the middle of a transaction.
func (s *script) repoint(ctx context.Context, name, source string) error {
	return s.exec(ctx, name, "STOP REPLICA IO_THREAD", s.changeSource(source), "START REPLICA")
}

func (s *script) changeSource(source string) string {
	return fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST = %s, SOURCE_PORT = 3306, SOURCE_USER = 'repl', SOURCE_PASSWORD = %s, "+
		"SOURCE_SSL = 1, SOURCE_CONNECT_RETRY = 1, SOURCE_RETRY_COUNT = 100000, SOURCE_HEARTBEAT_PERIOD = 2", flavor.Quote(host(source)), flavor.Quote(s.password))
}

// open makes a server without a source writable.
func (s *script) open(ctx context.Context, name string) error {
	return s.exec(ctx, name, "SET GLOBAL rpl_semi_sync_source_enabled = ON", openWrites)
}

// promote stops a server's receiver and makes it writable. Its idle applier keeps running; see repoint.
func (s *script) promote(ctx context.Context, t *timeline, name string) error {
	err := timed(t, "STOP REPLICA IO_THREAD on "+name, func() error { return s.exec(ctx, name, "STOP REPLICA IO_THREAD") })
	if err != nil {
		return err
	}
	return timed(t, "semi-sync on, writes open on "+name, func() error { return s.open(ctx, name) })
}

// applied waits until a server has executed a set.
func (s *script) applied(ctx context.Context, t *timeline, name, set string) error {
	return timed(t, "applied everything on "+name, func() error {
		late, err := query[int](ctx, s.admin[name], awaitApplied, set)
		if err == nil && late != 0 {
			err = errors.New("time is up")
		}
		return err
	})
}

// switchOver moves the role from the primary to another.
func (s *script) switchOver(ctx context.Context, t *timeline, primary, other string) error {
	var set string
	third := s.others(primary, other)[0]
	for _, step := range []func() error{
		func() error {
			return timed(t, "super_read_only on "+primary, func() error { return s.exec(ctx, primary, closeWrites) })
		},
		func() (err error) { set, err = query[string](ctx, s.admin[primary], executed); return err },
		func() error {
			return timed(t, "label off "+primary, func() error { return s.label(ctx, primary, roleReplica) })
		},
		func() error { return s.applied(ctx, t, other, set) },
		func() error { return s.promote(ctx, t, other) },
		func() error {
			return timed(t, "label on "+other, func() error { return s.label(ctx, other, rolePrimary) })
		},
		func() error {
			return timed(t, third+" follows", func() error { return s.repoint(ctx, third, other) })
		},
		func() error {
			return timed(t, primary+" follows", func() error { return s.follow(ctx, primary, other) })
		},
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// failOver kills the primary and promotes the most advanced replica as soon as an open connection to the primary
// breaks. bringBack waits until the server is back; it then rejoins.
func (s *script) failOver(end func(ctx context.Context, pod string) error, bringBack func(ctx context.Context, name string) error) func(context.Context, *timeline, string, string) error {
	return func(ctx context.Context, t *timeline, primary, _ string) error {
		ended := make(chan error, 1)
		go func() { ended <- end(ctx, primary) }()
		if err := s.awaitDeath(ctx, primary, ended); err != nil {
			return err
		}
		best, err := s.succeed(ctx, t, primary)
		if err != nil {
			return err
		}
		if err := <-ended; err != nil {
			return err
		}
		if err := bringBack(ctx, primary); err != nil {
			return err
		}
		return timed(t, primary+" is back and follows", func() error { return s.rejoin(ctx, primary, best) })
	}
}

// loseNode crashes the primary's node. The script is notified, because no connection breaks and it would otherwise wait
// for a timeout.
func (s *script) loseNode() way {
	w := s.b.nodeWay(crashed, s.names, func(context.Context) (string, error) { return s.primary(), nil },
		func(ctx context.Context, primary, other string) error { return s.switchOver(ctx, nil, primary, other) })
	crash, start := w.do, w.heal
	w.do = func(ctx context.Context, t *timeline, primary, other string) error {
		if err := crash(ctx, t, primary, other); err != nil {
			return err
		}
		_, err := s.succeed(ctx, t, primary)
		return err
	}
	w.heal = func(ctx context.Context, former string) error {
		if err := errors.Join(start(ctx, former), s.awaitServer(ctx, former)); err != nil {
			return err
		}
		return s.rejoin(ctx, former, s.primary())
	}
	return w
}

// succeed removes a dead primary from the Service, promotes the best replica and repoints the other.
func (s *script) succeed(ctx context.Context, t *timeline, dead string) (best string, err error) {
	t.add("script", "%s is dead", dead)
	if err := timed(t, "label off "+dead, func() error { return s.label(ctx, dead, roleReplica) }); err != nil {
		return "", err
	}
	best, third, set, err := s.elect(ctx, t, dead)
	if err != nil {
		return "", err
	}
	for _, step := range []func() error{
		func() error { return s.applied(ctx, t, best, set) },
		func() error { return s.promote(ctx, t, best) },
		func() error {
			return timed(t, "label on "+best, func() error { return s.label(ctx, best, rolePrimary) })
		},
		func() error {
			return timed(t, third+" follows", func() error { return s.repoint(ctx, third, best) })
		},
	} {
		if err := step(); err != nil {
			return "", err
		}
	}
	return best, nil
}

// awaitDeath returns when the connection of a sleeping query breaks. It returns an error if the kill failed.
func (s *script) awaitDeath(ctx context.Context, name string, killed chan error) error {
	for s.exec(ctx, name, sleep) == nil {
		select {
		case err := <-killed:
			if err != nil {
				return err
			}
			killed <- nil
		default:
		}
	}
	return ctx.Err()
}

// elect stops both replicas' receivers and finds the replica whose GTID set contains the other's.
func (s *script) elect(ctx context.Context, t *timeline, dead string) (best, third, set string, err error) {
	names := s.others(dead)
	held, errs := make([]gtid.Set, len(names)), make([]error, len(names))
	var both sync.WaitGroup
	for i, name := range names {
		both.Go(func() { held[i], errs[i] = s.stopReceiver(ctx, t, name) })
	}
	both.Wait()
	if err := errors.Join(errs...); err != nil {
		return "", "", "", err
	}
	if held[0].Contains(held[1]) {
		return names[0], names[1], held[0].String(), nil
	}
	return names[1], names[0], held[1].String(), nil
}

// stopReceiver stops a replica's receiver and returns its final GTID set.
func (s *script) stopReceiver(ctx context.Context, t *timeline, name string) (set gtid.Set, err error) {
	err = timed(t, "receiver stopped on "+name, func() error { return s.exec(ctx, name, "STOP REPLICA IO_THREAD") })
	if err != nil {
		return set, err
	}
	// Read in this order, so that a transaction that is applied meanwhile is in one of the two sets.
	got, err := query[string](ctx, s.admin[name], received)
	if err != nil {
		return set, err
	}
	done, err := query[string](ctx, s.admin[name], executed)
	if err != nil {
		return set, err
	}
	return gtid.Parse(done + "," + got)
}

// rejoin makes the former primary a replica. It is cloned from the new primary if it has no data, or has unacknowledged
// commits that no replica received.
func (s *script) rejoin(ctx context.Context, name, source string) error {
	own, err := query[string](ctx, s.admin[name], executed)
	if err != nil {
		return err
	}
	extra, err := query[string](ctx, s.admin[source], "SELECT GTID_SUBTRACT(?, @@GLOBAL.gtid_executed)", own)
	if err != nil {
		return err
	}
	if extra != "" {
		s.b.say("    %s holds writes that no one else has, none of them acknowledged: cloning it", name)
	}
	if extra != "" || own == "" {
		if err := s.clone(ctx, name, source); err != nil {
			return err
		}
	}
	// A cloned server answers for a moment before it restarts.
	return framework.Await(ctx, name+" to follow "+source, readyWithin, func(ctx context.Context) (bool, string, error) {
		return true, "", s.follow(ctx, name, source)
	})
}

func (s *script) clone(ctx context.Context, name, source string) error {
	err := s.execInPod(ctx, name, fmt.Sprintf("SET GLOBAL super_read_only = OFF, GLOBAL clone_valid_donor_list = '%s:3306'; CLONE INSTANCE FROM %s@'%s':3306 IDENTIFIED BY '%s' REQUIRE SSL",
		host(source), adminUser, host(source), s.password))
	if err != nil {
		return err
	}
	return s.awaitServer(ctx, name)
}
