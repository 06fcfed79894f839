package manager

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
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/backup/mariabackup"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/customqueries"
	"cnmsql.co/operator/instance/internal/dump"
	"cnmsql.co/operator/instance/internal/mariadb/dataupgrade"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/shortlist"
)

// copyConnectTimeout bounds the TCP and the TLS handshake with the source's instance manager.
const copyConnectTimeout = 10 * time.Second

// maxSkipped is how many of the things that a dump left out its warning names.
const maxSkipped = 8

// seeder connects the seeding of a replica cluster to the Cluster and to the source's credentials.
type seeder struct{ m *manager }

func newSeeding(m *manager) *provision.Seeding {
	s := seeder{m}
	return &provision.Seeding{Request: s.request, Dump: s.dumpSource, Copy: s.copySource, MonitorPassword: customqueries.Password}
}

// firstOrigin returns where the data of a Cluster's first instance comes from. It returns false while the status does not
// show yet that the spec asks for a replica cluster.
func firstOrigin(c *api.Cluster) (provision.Origin, bool) {
	switch seeding := c.Status.ReadOnly(); {
	case c.Spec.WantsReplica() && !seeding:
		return "", false
	case c.Recovery() != nil:
		return provision.Recover, true
	case seeding:
		return provision.Seed, true
	case c.Spec.Import() != nil:
		return provision.Import, true
	}
	return provision.InitDB, true
}

func (s seeder) request() provision.SeedRequest {
	m := s.m
	c := m.watcher.Cluster()
	if origin, _ := firstOrigin(c); origin != provision.Seed || kube.HadData(c) {
		return provision.SeedRequest{}
	}
	access, _ := m.sourceAccess.Current() // without a version until there is one
	files := m.sourceAccess.Files()
	return provision.SeedRequest{Access: access, CA: files.CA, Cert: files.Cert, Key: files.Key, Want: source.RequirementsOf(c)}
}

// copySource gets a copy from an instance of another Cluster as that Cluster's backup Jobs do.
func (s seeder) copySource(ctx context.Context, a protocol.SourceAccess, progress func(protocol.Provision)) error {
	m := s.m
	version, err := m.copies.version(ctx)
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
		DialContext: (&net.Dialer{Timeout: copyConnectTimeout}).DialContext, TLSClientConfig: config, TLSHandshakeTimeout: copyConnectTimeout,
	}}
	defer client.CloseIdleConnections()
	base := url.URL{Scheme: "https", User: url.UserPassword(api.BuiltinReplication, a.Password), Host: address}
	dir := m.configurer.Layout().Data
	err = mariabackup.Joiner{
		Tools: m.copies.tools, Dir: dir, Progress: progress, PrepareLimit: m.data.maxStart(),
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
	return dataupgrade.RecordVersion(dir, version)
}

func cannotCopy(address string, cause error) error {
	return &source.Error{Problems: []protocol.SourceProblem{{Reason: api.ReasonSourceUnreachable, Message: fmt.Sprintf(
		"The instance cannot get a copy from the source's instance manager at %s: %v. Set spec.replica.seed to dump. "+
			"A clone needs that address, and the source's replication certificate and replication password.", address, cause)}}}
}

func (s seeder) dumpSource(ctx context.Context, from, to *sql.DB, progress func(percent int32)) (string, error) {
	m := s.m
	var skipped []dump.Skipped
	_, err := dump.Copy(ctx, dump.Options{
		Source: from, Target: to, Dialect: m.Dialect.OrDefault(), Progress: progress, Log: m.log.WithName("dump"),
		Skipped: func(item dump.Skipped) { skipped = append(skipped, item) },
	})
	return describeSkipped(skipped, m.Instance), err
}

// describeSkipped returns the warning for what a dump left out. Passwords come first, because they lock applications out.
// The accounts of a provider or an installation need no attention.
func describeSkipped(skipped []dump.Skipped, instance string) string {
	var passwords, others []string
	for _, s := range skipped {
		switch text := fmt.Sprintf("%.300s", s); {
		case s.Kind == dump.SkippedPassword:
			passwords = append(passwords, text)
		case s.Kind != dump.SkippedAccount:
			others = append(others, text)
		}
	}
	all := slices.Concat(passwords, others)
	if len(all) == 0 {
		return ""
	}
	return "The dump did not copy: " + shortlist.Join(all, maxSkipped, "; ", "; and %d more in the log of "+instance) + "."
}

// restoreMonitorPassword undoes a source's change of the monitor account's password, unlogged. Only MariaDB needs it,
// because its source channel skips nothing. The grants stay the source's, so that its later statements still apply.
func (m *manager) restoreMonitorPassword(ctx context.Context, password string) error {
	d := m.server.Dialect().Accounts
	if !d.LocalRepair || m.monitored().Status.Replica == nil {
		return errors.New("only the writable primary changes it")
	}
	return m.server.ChangeAccountsLocally(ctx, d.ResetOwner(flavor.Account(api.AccountMonitor, "localhost"), password)...)
}
