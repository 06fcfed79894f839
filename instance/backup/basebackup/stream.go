package basebackup

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/server/program"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const connectTimeout = 10 * time.Second

// stream fills copyDir from the donor's mariadb-backup stream, and prepares it.
func (b *taker) stream(ctx context.Context) error {
	client, err := donorClient(b.job.Donor)
	if err != nil {
		return err
	}
	defer client.CloseIdleConnections()
	_, version, err := flavor.Parse(b.work.Server.Version)
	if err != nil {
		return err
	}
	b.manifest.Method = format.MethodMariaDBBackup
	backoff := clock.Backoff(time.Second, maxClonePause)
	for failures := 1; ; failures++ {
		err := b.streamOnce(ctx, client, version)
		switch donor := b.job.Donor.Instance; {
		case err == nil:
			return program.RecordVersion(b.copyDir, version)
		case scratch.IsFull(b.work.Dir):
			return protocol.Failf(protocol.CauseVolumeFull, "copying %s: %v; raise jobTemplate.scratch.size", donor, err)
		case failures >= cloneAttempts, errors.As(err, new(*tls.CertificateVerificationError)):
			return protocol.Failf(protocol.CauseCloneFailed, "copying %s: %v", donor, err)
		}
		pause := backoff.Step()
		b.work.Log.Info("the copy failed; retrying", "donor", b.job.Donor.Instance, "reason", err.Error(), "in", pause.String())
		b.progress.Start(protocol.StepWaiting, 0)
		if !clock.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

func (b *taker) streamOnce(ctx context.Context, client *http.Client, version flavor.Version) error {
	if err := errors.Join(os.RemoveAll(b.copyDir), os.Mkdir(b.copyDir, 0o750)); err != nil {
		return fmt.Errorf("removing an incomplete copy: %w", err)
	}
	download, err := b.fetch(ctx, client, version)
	if err != nil {
		return err
	}
	defer func() { _ = download.Close() }()
	meter := b.progress.Start(protocol.StepCloning, download.Size)
	stall := time.AfterFunc(stallTimeout, func() { _ = download.Close() })
	defer stall.Stop()
	err = b.tools.Extract(ctx, readFunc(func(p []byte) (int, error) {
		n, err := download.Read(p)
		stall.Reset(stallTimeout)
		meter.Update(func(p *protocol.Progress) { p.Bytes += int64(n); p.TotalBytes = max(p.TotalBytes, p.Bytes) })
		return n, err
	}), b.copyDir)
	if err != nil {
		return err
	}
	b.manifest.ConsistentAt = time.Now().UTC()
	// The primary may have changed since the Job was created.
	b.manifest.Timeline = format.LineTimeline(b.job.Timeline).Extend(download.Timeline())
	b.progress.Start(protocol.StepRestarting, 0)
	b.manifest.GTIDs, err = b.tools.Prepare(ctx, b.copyDir)
	return err
}

// fetch waits for as long as the donor is sending another copy.
func (b *taker) fetch(ctx context.Context, client *http.Client, version flavor.Version) (*mariabackup.Download, error) {
	b.progress.Start(protocol.StepWaiting, 0)
	d := b.job.Donor
	// net/http sends the password as basic authentication, and leaves it out of errors.
	base := url.URL{Scheme: "https", User: url.UserPassword("replication", d.Password), Host: net.JoinHostPort(d.Host, strconv.Itoa(int(d.ControlPort)))}
	for {
		download, err := mariabackup.Fetch(ctx, client, base.String(), version)
		if !errors.Is(err, mariabackup.ErrBusy) {
			return download, err
		}
		if !clock.Sleep(ctx, progressPoll) {
			return nil, context.Cause(ctx)
		}
	}
}

type readFunc func(p []byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// donorClient authenticates with the replication certificate. It uses no proxy.
func donorClient(d protocol.Donor) (*http.Client, error) {
	certificate, err := tls.X509KeyPair([]byte(d.Certificate), []byte(d.Key))
	if err != nil {
		return nil, protocol.Failf(protocol.CauseCloneFailed, "reading the replication certificate: %v", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(d.CA)) // Without a CA the handshake fails, and names the reason.
	return &http.Client{Transport: &http.Transport{
		MaxResponseHeaderBytes: 64 << 10,
		DialContext:            (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout, ResponseHeaderTimeout: time.Minute,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots, Certificates: []tls.Certificate{certificate}},
	}}, nil
}

// adoptPosition stores the stream's position in the copy, whose own is that of the donor's last replicated transaction.
func (b *taker) adoptPosition(ctx context.Context, s *scratch.Server) error {
	if err := s.Exec(ctx, s.SQL.SetExecuted(b.manifest.GTIDs.String())); err != nil {
		return fmt.Errorf("setting the position of the copy: %w", err)
	}
	// The file has the name of the donor's binary log first. The name is only reported.
	paths, _ := filepath.Glob(filepath.Join(b.copyDir, "*backup_binlog_info"))
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		if fields := strings.Fields(string(text)); len(fields) > 0 {
			b.result.BeginBinlog, b.result.EndBinlog = filepath.Base(fields[0]), filepath.Base(fields[0])
		}
	}
	return nil
}
