package basebackup

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/storage/copyrate"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// cloneAttempts bounds the attempts that fail for another reason than a busy donor. The donor's manager kills
	// sessions when the donor changes its role.
	cloneAttempts = 5
	maxClonePause = 15 * time.Second
	// stallTimeout is how long a clone may go without copying a byte.
	stallTimeout = time.Hour
	progressPoll = 500 * time.Millisecond
)

// clone copies the donor into copyDir, through an empty server that is thrown away.
func (b *taker) clone(ctx context.Context) error {
	s, err := b.work.StartEmpty(ctx)
	if err != nil {
		return err
	}
	defer s.Kill()
	if err := b.trustDonor(ctx, s); err != nil {
		return err
	}
	failures, backoff := 0, clock.Backoff(time.Second, maxClonePause)
	for {
		err := b.cloneOnce(ctx, s)
		if err == nil {
			b.manifest.ConsistentAt = time.Now().UTC()
			return nil
		}
		number := sqlconn.CloneErrno(err)
		if number != errno.CloneDonorBusy {
			failures++
		}
		if final := b.giveUp(err, number, failures); final != nil {
			return final
		}
		pause := backoff.Step()
		b.work.Log.Info("the clone failed; retrying", "donor", b.job.Donor.Instance, "reason", err.Error(), "in", pause.String())
		b.progress.Start(protocol.StepWaiting, 0)
		if !clock.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

// giveUp is the backup's failure, or nil if another attempt may succeed.
func (b *taker) giveUp(err error, number uint16, failures int) error {
	donor := b.job.Donor.Instance
	switch {
	case number == errno.CloneDiskSpace:
		return protocol.Failf(protocol.CauseVolumeFull, "cloning %s: %v; raise jobTemplate.scratch.size", donor, err)
	case number == errno.ClonePlatform:
		return protocol.Failf(protocol.CauseIncompatibleServer,
			"cloning %s: %v; the Job must run on the donor's CPU architecture: set kubernetes.io/arch in jobTemplate.nodeSelector", donor, err)
	case number >= errno.CloneVersion && number <= errno.ClonePluginMatch:
		return protocol.Failf(protocol.CauseIncompatibleServer,
			"cloning %s: %v; the donor must run with the Cluster's current image and spec.mysql settings", donor, err)
	case number == 0, number == errno.AccessDenied, failures >= cloneAttempts:
		// Without a number, the connection to our own server is lost.
		return protocol.Failf(protocol.CauseCloneFailed, "cloning %s: %v", donor, err)
	}
	return nil
}

// trustDonor gives the server the donor's address and the replication certificate.
func (b *taker) trustDonor(ctx context.Context, s *scratch.Server) error {
	d := b.job.Donor
	statements := []string{flavor.SetGlobal("clone_valid_donor_list", flavor.Quote(d.Host+":"+strconv.Itoa(int(d.Port))))}
	for variable, pem := range map[string]string{"clone_ssl_ca": d.CA, "clone_ssl_cert": d.Certificate, "clone_ssl_key": d.Key} {
		path := b.pemFile(variable)
		if err := os.WriteFile(path, []byte(pem), 0o600); err != nil {
			return fmt.Errorf("writing the replication certificate: %w", err)
		}
		statements = append(statements, flavor.SetGlobal(variable, flavor.Quote(path)))
	}
	if err := s.Exec(ctx, statements...); err != nil {
		return fmt.Errorf("configuring the clone: %w", err)
	}
	return nil
}

// pemFile returns the file that a variable of the clone names.
func (b *taker) pemFile(variable string) string { return filepath.Join(b.work.RunDir, variable+".pem") }

// sparedDonor returns the donor for the limit of the clone's rate.
func (b *taker) sparedDonor() copyrate.Donor {
	d := b.job.Donor
	source := flavor.Source{
		Host: d.Host, Port: d.Port, User: d.User, Password: d.Password,
		CA: b.pemFile("clone_ssl_ca"), Cert: b.pemFile("clone_ssl_cert"), Key: b.pemFile("clone_ssl_key"),
	}
	return copyrate.Donor{
		Dialect: flavor.Default(), Log: b.work.Log, Critical: func() bool { return d.Critical },
		Open: func() (*sql.DB, error) { return mysql.OpenDonor(source, connectTimeout) },
	}
}

func (b *taker) cloneOnce(ctx context.Context, s *scratch.Server) error {
	if err := os.RemoveAll(b.copyDir); err != nil {
		return fmt.Errorf("removing an incomplete clone: %w", err)
	}
	meter := b.progress.Start(protocol.StepCloning, 0)
	defer b.sparedDonor().LimitClone(ctx, s.DB)()
	cloning, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		stop(watchClone(cloning, s, meter))
	}()
	d := b.job.Donor
	err := s.Exec(cloning, fmt.Sprintf("CLONE INSTANCE FROM %s@%s:%d IDENTIFIED BY %s DATA DIRECTORY = %s REQUIRE SSL",
		flavor.Quote(d.User), flavor.Quote(d.Host), d.Port, flavor.Quote(d.Password), flavor.Quote(b.copyDir)))
	if err != nil && cloning.Err() != nil {
		err = context.Cause(cloning)
	}
	stop(nil)
	<-done
	return err
}

// watchClone reports progress until the context ends or the clone stalls.
func watchClone(ctx context.Context, s *scratch.Server, meter *store.Meter) error {
	var last int64
	for advanced := time.Now(); time.Since(advanced) < stallTimeout; {
		if !clock.Sleep(ctx, progressPoll) {
			return context.Cause(ctx)
		}
		var total, copied int64
		err := s.DB.QueryRowContext(ctx, "SELECT COALESCE(SUM(GREATEST(ESTIMATE, DATA)), 0), COALESCE(SUM(DATA), 0)"+
			" FROM performance_schema.clone_progress WHERE STAGE LIKE '%COPY'").Scan(&total, &copied)
		if err == nil && copied != last {
			last, advanced = copied, time.Now()
			meter.Update(func(p *protocol.Progress) { p.Bytes, p.TotalBytes = copied, total })
		}
	}
	return fmt.Errorf("no data has arrived for %s", stallTimeout)
}
