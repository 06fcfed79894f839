package watch

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// dialTimeout is short because the address of a deleted Pod may drop packets.
const dialTimeout = time.Second

// attempt has a stream or a problem.
type attempt struct {
	address netip.Addr
	stream  *stream
	problem problem
}

// connect tries all addresses at once, including those that become known meanwhile. TLS verifies the instance's name, so
// a stale address can only fail.
func (f *follower) connect(ctx context.Context) (worst attempt) {
	ctx, cancel := context.WithTimeout(ctx, rolestream.Timeout)
	defer cancel()
	results, tried := make(chan attempt), map[netip.Addr]bool{}
	for failed := 0; ; {
		for _, address := range f.candidates() {
			if !tried[address] {
				tried[address] = true
				f.w.running.Go(func() { f.try(ctx, address, results) })
			}
		}
		if failed == len(tried) {
			return worst
		}
		select {
		case <-ctx.Done():
			return attempt{problem: unreachable}
		case <-f.moved:
		case a := <-results:
			if a.stream != nil {
				return a
			}
			if failed++; a.problem > worst.problem {
				worst = a
			}
		}
	}
}

func (f *follower) try(ctx context.Context, address netip.Addr, results chan<- attempt) {
	conn, why := f.handshake(ctx, netip.AddrPortFrom(address, rolestream.Port))
	a := attempt{address: address, problem: why}
	if conn != nil {
		a.stream = newStream(conn)
	}
	select {
	case results <- a:
	case <-ctx.Done():
		if conn != nil {
			_ = conn.NetConn().Close()
		}
	}
}

// handshake returns a verified connection to the instance's manager, or nil and the problem.
func (f *follower) handshake(ctx context.Context, to netip.AddrPort) (*tls.Conn, problem) {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	socket, err := f.w.Dial(dialing, "tcp", to.String())
	if errors.Is(err, syscall.ECONNREFUSED) {
		return nil, refused
	} else if err != nil {
		return nil, unreachable
	}
	roots, err := readTrust(f.w.TrustDir)
	if err != nil {
		_ = socket.Close()
		return nil, untrusted
	}
	conn := tls.Client(socket, &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots, ServerName: f.host, Time: pki.Now})
	if err = conn.HandshakeContext(ctx); err == nil {
		return conn, connecting
	}
	_ = socket.Close()
	switch {
	case ctx.Err() != nil, errors.As(err, new(x509.HostnameError)): // the latter is another Pod at a stale address
		return nil, unreachable
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return nil, untrusted
	}
	return nil, dropped
}

// readTrust returns the CAs of the managers' certificates.
func readTrust(dir string) (*x509.CertPool, error) {
	const remedy = "mount the Secret <cluster>-trust at --trust-dir"
	path := filepath.Join(dir, api.TrustControl)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the Cluster's CA: %w; %s", err, remedy)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate; %s", path, remedy)
	}
	return roots, nil
}
