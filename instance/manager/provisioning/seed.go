package provisioning

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/program"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/text/shortlist"
)

// copyConnectTimeout bounds the TCP and the TLS handshake with the source's instance manager.
const copyConnectTimeout = 10 * time.Second

// maxSkipped is how many reasons a dump's warning has, and how many names for each.
const maxSkipped = 20

// newSeeding connects the seeding of a replica cluster to the Cluster and to the source's credentials.
func (s *Subsystem) newSeeding() *provision.Seeding {
	return &provision.Seeding{Request: s.seedRequest, Dump: s.dumpSource, Copy: s.copySource, MonitorPassword: monitoring.QueryPassword}
}

func (s *Subsystem) seedRequest() provision.SeedRequest {
	c := s.Cluster()
	origin, _ := firstOrigin(c)
	copies := origin == provision.Seed || (origin == provision.Import && c.AwaitsServerImport())
	if !copies || kube.HadData(c) {
		return provision.SeedRequest{}
	}
	access, _ := s.SourceAccess.Current() // without a version until there is one
	files := s.SourceAccess.Files()
	return provision.SeedRequest{Access: access, CA: files.CA, Cert: files.Cert, Key: files.Key, Want: source.RequirementsOf(c)}
}

// copySource gets a copy from an instance of another Cluster as that Cluster's backup Jobs do.
func (s *Subsystem) copySource(ctx context.Context, a protocol.SourceAccess, progress func(protocol.Provision)) error {
	version, err := s.Backup.Copies.ImageVersion(ctx)
	if err != nil {
		return err
	}
	config, err := source.TLSConfig(a)
	if err != nil {
		return err
	}
	address := net.JoinHostPort(a.Host, strconv.Itoa(api.PortControl))
	if config == nil || a.Cert == "" {
		return cannotCopy(address, errors.New("the source has no sslCert"))
	}
	client := &http.Client{Transport: &http.Transport{
		MaxResponseHeaderBytes: 64 << 10,
		DialContext:            (&net.Dialer{Timeout: copyConnectTimeout}).DialContext, TLSClientConfig: config, TLSHandshakeTimeout: copyConnectTimeout,
	}}
	defer client.CloseIdleConnections()
	base := url.URL{Scheme: "https", User: url.UserPassword(api.BuiltinReplication, a.Password), Host: address}
	dir := s.Layout.Data
	err = mariabackup.Joiner{
		Tools: s.Backup.Copies.Tools, Dir: dir, Progress: progress, PrepareLimit: s.MaxStart(),
		Fetch: func(ctx context.Context) (*mariabackup.Download, error) {
			download, err := mariabackup.Fetch(ctx, client, base.String(), version)
			if err != nil && !errors.Is(err, mariabackup.ErrBusy) {
				err = cannotCopy(address, err)
			}
			return download, err
		},
	}.Run(ctx)
	if err != nil {
		return err
	}
	return program.RecordVersion(dir, version)
}

func cannotCopy(address string, cause error) error {
	return &source.Error{Problems: []protocol.SourceProblem{{Reason: api.ReasonSourceUnreachable, Message: fmt.Sprintf(
		"The instance cannot get a copy from the source's instance manager at %s: %v. Set spec.replica.seed to dump. "+
			"A clone needs that address, and the source's replication certificate and replication password.", address, cause)}}}
}

func (s *Subsystem) dumpSource(ctx context.Context, from, to *sql.DB, progress func(percent int32)) (string, error) {
	var skipped []schema.Skipped
	_, err := dump.Copy(ctx, dump.Options{
		Source: from, Target: to, Dialect: s.Dialect.OrDefault(), Progress: progress, Log: s.Log.WithName("dump"),
		Skipped: func(item schema.Skipped) { skipped = append(skipped, item) },
	})
	return describeSkipped(skipped, s.Instance), err
}

// describeSkipped returns the warning for what a dump left out, with a line for each reason. Passwords come first, because
// they lock applications out. Grants come last, because each may have its own reason.
func describeSkipped(skipped []schema.Skipped, instance string) string {
	rank := map[schema.SkippedKind]int{schema.SkippedPassword: -1, schema.SkippedGrant: 1}
	slices.SortStableFunc(skipped, func(a, b schema.Skipped) int { return rank[a.Kind] - rank[b.Kind] })
	var lines []string
	names := map[string][]string{}
	for _, s := range skipped {
		why := fmt.Sprintf("Not copied (%s; %.250s): ", s.Kind, s.Reason)
		if s.Kind == schema.SkippedDefiner {
			why = fmt.Sprintf("Copied, but not usable yet (%.250s): ", s.Reason)
		}
		if names[why] == nil {
			lines = append(lines, why)
		}
		names[why] = append(names[why], fmt.Sprintf("%.200s", s.Name))
	}
	more := "%d more in the log of " + instance
	for n, why := range lines {
		lines[n] += shortlist.Join(names[why], maxSkipped, "; ", "; and "+more)
	}
	return shortlist.Join(lines, maxSkipped, "\n", "\nNot copied for other reasons: "+more)
}
