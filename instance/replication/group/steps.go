package group

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/member"
)

// unbounded replaces the server's default timeout for steps that have none.
const unbounded = 24 * time.Hour

var errExited = errors.New("mysqld has exited or is about to stop")

// run runs one step and hands its result to the loop.
func (l *Loop) run(ctx context.Context, s member.Step, f member.Facts) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(s.Kind.Timeout(), unbounded))
	defer cancel()
	started := l.o.Clock.Now()
	var r member.Result
	if s.Kind.UsesServer() {
		r.Err = l.onServer(ctx, s, f.Process)
	} else {
		r = l.offServer(ctx, s, f)
	}
	l.mu.Lock()
	l.finished = append(l.finished, finished{step: s, result: r, took: l.o.Clock.Now() - started})
	l.mu.Unlock()
	l.Wake()
}

// onServer runs a step on the mysqld process that it was decided for, and on no other.
func (l *Loop) onServer(ctx context.Context, s member.Step, process int) error {
	ctx, end := l.o.Instance.Serving(ctx)
	defer end()
	switch s.Kind {
	case member.Join, member.Bootstrap, member.Leave, member.ApplyBacklog:
		resume, err := l.Pause(ctx)
		if err != nil {
			return err
		}
		defer resume()
	default:
	}
	if st, _ := l.o.Instance.Stage(); st.Pid != process || !l.o.Instance.Running() {
		return errExited
	}
	return l.execute(ctx, s)
}

func (l *Loop) execute(ctx context.Context, s member.Step) error {
	server := l.o.Server
	switch s.Kind {
	case member.MakeReadOnly:
		return server.MakeReadOnly(ctx)
	case member.MakeWritable:
		return l.reassert(ctx)
	case member.Leave:
		return server.Leave(ctx)
	case member.ApplyBacklog:
		return server.ApplyBacklog(ctx)
	case member.Bootstrap:
		return server.Bootstrap(ctx)
	case member.Join:
		seeds := make([]string, len(s.Instances))
		for n, instance := range s.Instances {
			seeds[n] = l.o.Seed(instance)
		}
		return server.Join(ctx, seeds)
	case member.Login:
		return server.Login(ctx)
	case member.HandOver:
		return server.SetPrimary(ctx, s.Target.ServerUUID, member.HandoverDrain)
	case member.RaiseProtocol:
		return server.RaiseProtocol(ctx, s.Version)
	case member.RefuseClients:
		return server.RefuseClients(ctx)
	case member.AdmitClients:
		return server.AdmitClients(ctx)
	case member.DisconnectWriters:
		return server.DisconnectWriters(ctx)
	default:
		return fmt.Errorf("unknown step %q", s.Kind)
	}
}

func (l *Loop) reassert(ctx context.Context) error {
	err := l.o.Server.MakeWritable(ctx)
	if err == nil {
		l.reasserts.Add(1)
		l.o.Log.Info(api.LogReassert, "site", l.o.Name)
	}
	return err
}

// Reasserts returns how often this manager has made the server writable again after an external change.
func (l *Loop) Reasserts() int64 { return l.reasserts.Load() }

// offServer runs a step that needs no running mysqld.
func (l *Loop) offServer(ctx context.Context, s member.Step, f member.Facts) (r member.Result) {
	switch s.Kind {
	case member.AskPeers:
		r.Reports = l.o.Peers.Ask(ctx, s.Instances)
	case member.Confirm:
		var c *api.Cluster
		if c, r.Err = l.o.Watcher.Live(ctx); r.Err == nil {
			r.Live = member.IntentOf(c, l.o.Name)
		}
	case member.Record:
		r.Err = l.record.write(s.Attempt)
	case member.RecordHistory:
		r.Err = l.history.write(&s.History)
	case member.StopServer:
		l.holdStopped(ctx, f.MySQL != nil)
	case member.KillServer:
		l.o.Instance.Hold(0)
	case member.StartServer:
		l.o.Instance.Release()
	case member.RestartServer:
		l.o.Instance.Kill()
	default:
		r.Err = fmt.Errorf("unknown step %q", s.Kind)
	}
	return r
}

// holdStopped shuts mysqld down for a fence.
func (l *Loop) holdStopped(ctx context.Context, responds bool) {
	if responds {
		if err := l.o.PrepareStop(ctx); err != nil {
			l.o.Log.Info("shutdown may be slow: not all connections could be closed", "reason", err.Error())
		}
	}
	seconds := api.DefaultMaxStopDelay
	if c := l.o.Watcher.Cluster(); c != nil {
		seconds = c.Spec.MaxStopDelay
	}
	l.o.Instance.Hold(time.Duration(seconds) * time.Second)
}
