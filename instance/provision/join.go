package provision

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/copyrate"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// progressPoll is how often the progress of a clone is read while it runs.
const progressPoll = 500 * time.Millisecond

// stallAfter is how long a clone may receive nothing before it is reported as stalled.
const stallAfter = 5 * time.Second

// A donor that serves another clone is tried every busyPause. After busyTimeout, that is reported as a failed attempt.
const (
	busyPause   = 250 * time.Millisecond
	busyTimeout = 30 * time.Second
)

// maxFailedStarts is how many times in a row a new server may exit before its data is discarded.
const maxFailedStarts = 3

// errStalled means that a clone was aborted because it made no progress.
var errStalled = errors.New("the clone stalled")

// startServer starts the server and waits until it accepts connections.
func (m *provisioner) startServer(ctx context.Context) error {
	before := m.p.Supervisor.State().Restarts
	m.p.Supervisor.Start()
	return m.await(ctx, before, func(mysqld.State) bool { return true })
}

// await waits for a running server that satisfies want. It fails if the server keeps exiting or makes no progress.
func (m *provisioner) await(ctx context.Context, restarts int, want func(mysqld.State) bool) error {
	ctx, cancel := clock.WithIdleLimit(ctx, m.p.Limit(), func() int { return m.p.Supervisor.State().Pid })
	defer cancel()
	failed := func(st mysqld.State) bool { return st.Restarts >= restarts+maxFailedStarts }
	st, err := m.p.Supervisor.Await(ctx, func(st mysqld.State) bool {
		return failed(st) || (st.Server == protocol.ServerRunning && want(st))
	})
	if err != nil {
		return fmt.Errorf("waiting for mysqld to start: %w", context.Cause(ctx))
	}
	if failed(st) {
		return fmt.Errorf("mysqld fails to start on the new data: %s: %s%s", st.LastExit, cmp.Or(st.LastError, "mysqld logged no error"), m.remedy(st))
	}
	return nil
}

// remedy returns the usual advice for a new server that exits, or "" if a signal killed it.
func (m *provisioner) remedy(st mysqld.State) string {
	if st.LastSignal != 0 {
		return ""
	}
	return fmt.Sprintf(" (check spec.mysql.parameters and spec.mysql.additionalConfigFiles; for details, run kubectl logs %s -c mysql)", m.p.Instance)
}

// join makes this server a clone of a donor. An attempt that failed before it dropped any data is repeated on the
// same server. After any other error the data is unusable.
func (m *provisioner) join(ctx context.Context) error {
	if m.p.Copy != nil {
		return m.joinByCopy(ctx)
	}
	if err := m.startServer(ctx); err != nil {
		return err
	}
	for {
		m.report(protocol.StepWaiting, 0)
		donor, err := m.p.Donor(ctx)
		if err != nil {
			return fmt.Errorf("finding an instance to clone: %w", err)
		}
		m.donor = protocol.HostInstance(donor.Host)
		m.report(protocol.StepCloning, 0)
		m.p.Log.Info("cloning", "host", donor.Host)
		before := m.p.Supervisor.State()
		err = m.cloneInTurn(ctx, donor)
		if err == nil {
			return m.finishClone(ctx, before)
		}
		if errors.Is(err, errStalled) {
			// The server may hang in the clone, and accepts no other clone meanwhile.
			return err
		}
		if dropped, readErr := m.p.Server.CloneDropped(ctx); dropped || readErr != nil {
			return err
		}
		if err := m.failed(ctx, err); err != nil {
			return err
		}
	}
}

// joinByCopy gets the data from Plan.Copy and starts the server on it.
func (m *provisioner) joinByCopy(ctx context.Context) error {
	donor, err := m.p.Donor(ctx)
	if err != nil {
		return fmt.Errorf("finding an instance to clone: %w", err)
	}
	if err := wipeData(m.p.Layout); err != nil {
		return err
	}
	m.donor = protocol.HostInstance(donor.Host)
	m.report(protocol.StepCloning, 0)
	m.p.Log.Info("cloning", "host", donor.Host)
	if err := m.p.Copy(ctx, donor, m.progress); err != nil {
		return fmt.Errorf("cloning from %s: %w", donor.Host, err)
	}
	for _, dir := range directories(m.p.Layout) {
		if err := m.retryStep(ctx, func() error { return flush(dir) }); err != nil {
			return err
		}
	}
	m.report(protocol.StepRestarting, 100)
	if err := m.startServer(ctx); err != nil {
		return err
	}
	return m.retryStep(ctx, func() error { return m.setPosition(ctx) })
}

// setPosition tells the server which transactions its copy holds. The data is not marked complete before that is durable.
func (m *provisioner) setPosition(ctx context.Context) error {
	tools := m.p.Dialect.DataTools()
	if tools == nil {
		return nil
	}
	position, err := mariabackup.Position(m.p.Layout.Data)
	if err != nil {
		return err
	}
	if err := mysql.ResetBinaryLog(ctx, m.p.Server, tools.SetPosition(position.String())...); err != nil {
		return fmt.Errorf("setting the position of the copy: %w", err)
	}
	return nil
}

// cloneInTurn lets the first attempt wait for a busy donor, because a new Cluster's replicas start together.
func (m *provisioner) cloneInTurn(ctx context.Context, donor flavor.Source) error {
	for began := time.Now(); ; {
		err := m.clone(ctx, donor)
		if sqlconn.CloneErrno(err) != errno.CloneDonorBusy || m.attempts > 0 || time.Since(began) >= busyTimeout {
			return err
		}
		if dropped, readErr := m.p.Server.CloneDropped(ctx); dropped || readErr != nil || !clock.Sleep(ctx, busyPause) {
			return err
		}
	}
}

// clone copies the donor's data and reports the progress. It aborts a clone that stalls.
func (m *provisioner) clone(ctx context.Context, donor flavor.Source) error {
	cloning, end := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		m.watchClone(cloning, end)
	}()
	unlimit := m.limitClone(ctx, donor)
	err := m.p.Server.Clone(cloning, donor)
	unlimit()
	why := context.Cause(cloning)
	end(nil)
	<-done
	if err != nil && why != nil {
		return fmt.Errorf("cloning from %s: %w", donor.Host, why)
	}
	return err
}

// limitClone spares the donor's clients until stop is called.
func (m *provisioner) limitClone(ctx context.Context, donor flavor.Source) (stop func()) {
	recipient := mysql.OpenPool(m.p.Server)
	recipient.SetMaxIdleConns(0) // An open session would delay the shutdown that ends the clone.
	unlimit := copyrate.Donor{
		Dialect: m.p.Dialect, Log: m.p.Log, Open: func() (*sql.DB, error) { return mysql.OpenDonor(donor, stallAfter) },
		Critical: func() bool { return m.p.Critical != nil && m.p.Critical(m.donor) },
	}.LimitClone(ctx, recipient)
	return func() {
		unlimit()
		_ = recipient.Close()
	}
}

// acceptCopy runs Plan.AcceptCopy. A long wait is reported as a stalled clone: like one, it may wait for commits that in
// turn wait for this instance, and the operator then releases them.
func (m *provisioner) acceptCopy(ctx context.Context) error {
	if m.p.AcceptCopy == nil {
		return nil
	}
	result := make(chan error, 1)
	go func() { result <- m.p.AcceptCopy(ctx, func(step func() error) error { return m.retryStep(ctx, step) }) }()
	select {
	case err := <-result:
		return err
	case <-time.After(stallAfter):
		m.progress(protocol.Provision{Step: protocol.StepCloning, Percent: 100, Stalled: true})
		return <-result
	}
}

// watchClone reports the progress of a clone until ctx ends, and aborts the clone if it stalls.
func (m *provisioner) watchClone(ctx context.Context, end context.CancelCauseFunc) {
	var last mysql.CloneProgress
	since := time.Now()
	for clock.Sleep(ctx, progressPoll) {
		now, running, err := m.p.Server.CloneProgress(ctx)
		if err == nil && running && now != last {
			last, since = now, time.Now()
		}
		still := time.Since(since)
		m.progress(protocol.Provision{Step: protocol.StepCloning, Percent: last.Percent, Stalled: still >= stallAfter})
		if still >= m.p.Standstill {
			end(fmt.Errorf("%w at %d percent for %s", errStalled, last.Percent, m.p.Standstill))
			return
		}
	}
}

// finishClone waits for the server to start on the cloned data, and checks that the clone is complete.
func (m *provisioner) finishClone(ctx context.Context, before mysqld.State) error {
	m.report(protocol.StepRestarting, 100)
	another := func(st mysqld.State) bool { return st.Pid != before.Pid }
	if err := m.await(ctx, before.Restarts, another); err != nil {
		return err
	}
	var c mysql.CloneStatus
	known := false
	err := m.retryStep(ctx, func() (err error) {
		c, known, err = m.p.Server.CloneStatus(ctx)
		return err
	})
	switch {
	case err != nil:
		return err
	case !known:
		return errors.New("mysqld has no record of the clone")
	case !c.Completed:
		return fmt.Errorf("the clone did not complete (state %s): error %d: %s", c.State, c.Errno, c.Message)
	}
	return nil
}
