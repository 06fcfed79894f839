package peers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/pod/hostsfile"
	"cnmsql.co/operator/internal/protocol/pace"
)

// The code in resolver*.go keeps a failover from waiting for DNS. A lost node may take one or all of the DNS servers with it,
// and queries are routed there until Kubernetes marks the node NotReady.
//
//   - An unanswered query is repeated on new sockets, which may be routed to another server.
//   - The peers' addresses are looked up in the background and remembered. They are used only if DNS is slow or fails.
//     They are also kept on the volume, for a manager that starts while DNS is down.
//   - An address at which a peer has just proved its identity is listed in /etc/hosts for a few seconds. A replica
//     queries the primary's manager before it follows it, so mysqld finds its new source there.
//   - While a receiver stops, all remembered addresses are listed, because MariaDB then looks up its old source.
//
// TLS still verifies the host name, in the manager and in mysqld. A stale address can only fail a connection.

const (
	// dialTimeout bounds the lookup of a peer and the connection to it. A running Pod accepts one within milliseconds.
	dialTimeout = time.Second
	// A lookup may take lookupTimeout, but is awaited only for fallbackAfter if an address is remembered.
	lookupTimeout = 5 * time.Second
	fallbackAfter = 100 * time.Millisecond
	// A peer is looked up every refreshKnown, or every refreshUnknown until it has an address.
	refreshKnown   = 30 * time.Second
	refreshUnknown = 5 * time.Second
	// listedFor outlasts the peer's answer on which the role loop acts. It is short, because the address behind a headless
	// Service changes with the Pod.
	listedFor = 2 * pace.AnswersLast
)

// ResolverOptions configure a Resolver.
type ResolverOptions struct {
	// Peers returns the host names of the other instances.
	Peers  func() []string
	Lookup Lookup
	// Handshake starts TLS, and verifies the host name.
	Handshake func(ctx context.Context, conn net.Conn, host string) (net.Conn, error)
	// HostsFile is the path of the hosts file; see hostsfile.Write.
	HostsFile string
	// AddressFile is where the addresses are kept for the next manager; empty for nowhere.
	StateFile string
	Log       logr.Logger
}

// Resolver connects to the other instances.
type Resolver struct {
	o ResolverOptions

	mu    sync.Mutex
	known map[string]record
	// stored is the content of AddressFile, and saveMu is held while it is written.
	stored map[string][]netip.Addr
	saveMu sync.Mutex

	// fileMu is separate, so that a slow write delays no lookup.
	fileMu   sync.Mutex
	listed   map[string]netip.Addr
	listedAt map[string]time.Time
	// pins counts the PinPeers calls that have not ended.
	pins int
}

// record is the last answer for a host, and when its last lookup began.
type record struct {
	addresses []netip.Addr
	asked     time.Time
	// failing is set while its lookups fail.
	failing bool
}

// NewResolver returns a Resolver.
func NewResolver(o ResolverOptions) *Resolver {
	return &Resolver{o: o, known: map[string]record{}, listed: map[string]netip.Addr{}, listedAt: map[string]time.Time{}}
}

// Run refreshes the peers' addresses and expires the entries in the hosts file, until ctx is done.
func (r *Resolver) Run(ctx context.Context) error {
	var lookups sync.WaitGroup
	defer lookups.Wait()
	// An earlier manager in this Pod may have left entries.
	r.fileMu.Lock()
	r.writeHosts()
	r.fileMu.Unlock()
	r.load()
	for {
		peers := r.o.Peers()
		for _, host := range r.due(peers) {
			lookups.Go(func() { _, _ = r.lookUp(ctx, host) })
		}
		go r.save(peers)
		if !clock.Sleep(ctx, time.Second) {
			return nil
		}
		r.unlist(func(_ string, since time.Time) bool { return time.Since(since) >= listedFor })
	}
}

// due forgets former peers, and returns the peers to look up now.
func (r *Resolver) due(peers []string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.known, func(host string, _ record) bool { return !slices.Contains(peers, host) })
	var due []string
	for _, host := range peers {
		k := r.known[host]
		if age := time.Since(k.asked); age >= refreshKnown || len(k.addresses) == 0 && age >= refreshUnknown {
			r.known[host] = record{k.addresses, time.Now(), k.failing}
			due = append(due, host)
		}
	}
	return due
}

// lookUp resolves a host and remembers the answer. A failure keeps the last one.
func (r *Resolver) lookUp(ctx context.Context, host string) ([]netip.Addr, error) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, err := r.o.Lookup(ctx, host)
	r.mu.Lock()
	defer r.mu.Unlock()
	if k, isPeer := r.known[host]; err != nil {
		if isPeer && !k.failing {
			r.o.Log.Info("cannot resolve a peer", "host", host, "remembered", r.remembered(host), "error", err.Error())
			r.known[host] = record{k.addresses, k.asked, true}
		}
		return nil, err
	}
	r.known[host] = record{addresses, began, false}
	return addresses, nil
}

// Resolve prefers a new answer to the remembered one. A slow lookup continues, so that the next call has its answer.
func (r *Resolver) Resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	r.mu.Lock()
	remembered := r.remembered(host)
	r.mu.Unlock()
	var addresses []netip.Addr
	done := make(chan error, 1)
	go func() {
		var err error
		addresses, err = r.lookUp(context.WithoutCancel(ctx), host)
		done <- err
	}()
	var slow <-chan time.Time
	if len(remembered) > 0 {
		slow = time.After(fallbackAfter)
	}
	select {
	case err := <-done:
		// A name that does not exist has no Pod, and a connection to its former address would have to time out.
		dns, ok := errors.AsType[*net.DNSError](err)
		if err == nil || len(remembered) == 0 || ok && dns.IsNotFound {
			return addresses, err
		}
	case <-slow:
	case <-ctx.Done():
		return nil, fmt.Errorf("resolving %s: %w", host, ctx.Err())
	}
	return remembered, nil
}

// DialTLS connects to a peer's host:port, and lists the address in the hosts file once the peer is verified.
func (r *Resolver) DialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", address, err)
	}
	raw, reached, err := r.dial(ctx, network, host, port)
	if err == nil {
		var conn net.Conn
		if conn, err = r.o.Handshake(ctx, raw, host); err == nil {
			r.list(host, reached)
			return conn, nil
		}
		_ = raw.Close()
	}
	r.unlist(func(listed string, _ time.Time) bool { return listed == host })
	return nil, fmt.Errorf("connecting to %s: %w", address, err)
}

// dial tries each address of a host for its share of the timeout.
func (r *Resolver) dial(ctx context.Context, network, host, port string) (net.Conn, netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	addresses, err := r.Resolve(ctx, host)
	if err != nil {
		return nil, netip.Addr{}, err
	}
	err = errors.New("the host has no address")
	for _, address := range addresses {
		dialer := net.Dialer{Timeout: dialTimeout / time.Duration(len(addresses))}
		var conn net.Conn
		if conn, err = dialer.DialContext(ctx, network, net.JoinHostPort(address.Unmap().String(), port)); err == nil {
			return conn, address.Unmap(), nil
		}
	}
	return nil, netip.Addr{}, err
}

func (r *Resolver) list(host string, address netip.Addr) {
	r.fileMu.Lock()
	defer r.fileMu.Unlock()
	r.listed[host], r.listedAt[host] = address, time.Now()
	r.writeHosts()
}

// unlist removes the matching entries from the hosts file.
func (r *Resolver) unlist(match func(host string, since time.Time) bool) {
	r.fileMu.Lock()
	defer r.fileMu.Unlock()
	before := len(r.listed)
	for host, since := range r.listedAt {
		if match(host, since) {
			delete(r.listed, host)
			delete(r.listedAt, host)
		}
	}
	if len(r.listed) < before {
		r.writeHosts()
	}
}

// PinPeers lists every peer's remembered address in the hosts file, reachable or not, until unpin is called.
func (r *Resolver) PinPeers() (unpin func()) {
	add := func(n int) {
		r.fileMu.Lock()
		defer r.fileMu.Unlock()
		r.pins += n
		r.writeHosts()
	}
	add(1)
	return func() { add(-1) }
}

// entries needs fileMu. A verified address takes precedence over a remembered one.
func (r *Resolver) entries() map[string]netip.Addr {
	entries := maps.Clone(r.listed)
	if r.pins == 0 {
		return entries
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for host := range r.known {
		addresses := r.remembered(host)
		if _, verified := entries[host]; !verified && len(addresses) > 0 {
			entries[host] = addresses[0].Unmap()
		}
	}
	return entries
}

// writeHosts needs fileMu.
func (r *Resolver) writeHosts() {
	if err := hostsfile.Write(r.o.HostsFile, r.entries()); err != nil {
		r.o.Log.Error(err, "cannot update the hosts file; mysqld may wait for DNS in a failover")
	}
}
