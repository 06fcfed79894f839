package mysql

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// matchCharsets gives this server the donor's values of the dynamic variables that CLONE requires to be equal. They
// differ while a changed spec waits for the primary's restart, which in turn waits for this replica. They are only
// defaults for new objects, and the restart that ends the clone restores the configured ones.
func (s *Server) matchCharsets(ctx context.Context, donor flavor.Source) error {
	db, err := OpenDonor(donor, s.o.Timeout)
	if err != nil {
		return fmt.Errorf("connecting to the donor: %w", err)
	}
	defer db.Close()
	query, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var collation, filesystem string
	if err := db.QueryRowContext(query, s.d.Clone.Charsets).Scan(&collation, &filesystem); err != nil {
		return fmt.Errorf("reading the donor's character sets: %w", err)
	}
	// The collation also sets character_set_server.
	if err := s.short(ctx, "setting collation_server", flavor.SetGlobal("collation_server", flavor.Quote(collation))); err != nil {
		return err
	}
	return s.short(ctx, "setting character_set_filesystem", flavor.SetGlobal("character_set_filesystem", flavor.Quote(filesystem)))
}

// OpenDonor connects as replication does: with the client certificate, and verifying the server's.
func OpenDonor(donor flavor.Source, timeout time.Duration) (*sql.DB, error) {
	certificate, err := tls.LoadX509KeyPair(donor.Cert, donor.Key)
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(donor.CA)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("%s contains no certificate", donor.CA)
	}
	return sqlconn.Open(sqlconn.Config{
		Network: "tcp", Address: net.JoinHostPort(donor.Host, strconv.Itoa(int(donor.Port))), DialTimeout: timeout,
		TLS:  &tls.Config{ServerName: donor.Host, RootCAs: roots, Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12},
		User: donor.User, Password: donor.Password,
	}), nil
}
