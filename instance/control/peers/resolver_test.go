package peers

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/internal/pod/hostsfile"
)

const resolverPeer = "c-2.ns.svc"

var first, second = netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")

func answers(addresses ...netip.Addr) Lookup {
	return func(context.Context, string) ([]netip.Addr, error) { return addresses, nil }
}

func fails(err error) Lookup {
	return func(context.Context, string) ([]netip.Addr, error) { return nil, err }
}

func hangs(ctx context.Context, _ string) ([]netip.Addr, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// fixture is a Resolver with one peer, whose DNS can be replaced.
type fixture struct {
	*Resolver
	dns atomic.Pointer[Lookup]
}

func newFixture(t *testing.T, dns Lookup) *fixture {
	t.Helper()
	f, dir := &fixture{}, t.TempDir()
	f.dns.Store(&dns)
	f.Resolver = NewResolver(ResolverOptions{
		Peers:     func() []string { return []string{resolverPeer} },
		Lookup:    func(ctx context.Context, host string) ([]netip.Addr, error) { return (*f.dns.Load())(ctx, host) },
		HostsFile: filepath.Join(dir, hostsfile.Name),
	})
	NewWithT(t).Expect(hostsfile.Copy(filepath.Join(dir, "none"), f.o.HostsFile)).To(Succeed())
	return f
}

// run starts the Resolver in a synctest bubble.
func (f *fixture) run(t *testing.T) {
	t.Helper()
	go func() { _ = f.Run(t.Context()) }()
	synctest.Wait()
}

func (f *fixture) hosts() (string, error) {
	content, err := os.ReadFile(f.o.HostsFile)
	return string(content), err
}

func TestTheRememberedAddressIsUsedOnlyIfDNSFails(t *testing.T) {
	for name, tc := range map[string]struct {
		dns  Lookup
		want []netip.Addr
		took time.Duration
	}{
		"new address":    {answers(second), []netip.Addr{second}, 0},
		"no response":    {hangs, []netip.Addr{first}, fallbackAfter},
		"server failure": {fails(&net.DNSError{IsTemporary: true}), []netip.Addr{first}, 0},
		"no such name":   {fails(&net.DNSError{IsNotFound: true}), nil, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, f := NewWithT(t), newFixture(t, answers(first))
				f.run(t)
				f.dns.Store(&tc.dns)
				time.Sleep(2 * refreshKnown)
				began := time.Now()
				got, err := f.Resolve(t.Context(), resolverPeer)
				g.Expect(got).To(Equal(tc.want))
				g.Expect(err != nil).To(Equal(tc.want == nil))
				g.Expect(time.Since(began)).To(Equal(tc.took))
				time.Sleep(lookupTimeout)
			})
		})
	}
}

func TestAddressesAreRefreshedInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, f := NewWithT(t), newFixture(t, fails(errors.New("down")))
		f.run(t)
		for _, step := range []struct {
			address netip.Addr
			within  time.Duration
		}{{first, refreshUnknown}, {second, refreshKnown}} {
			f.dns.Store(new(answers(step.address)))
			time.Sleep(step.within)
			synctest.Wait()
			f.dns.Store(new(fails(errors.New("down"))))
			g.Expect(f.Resolve(t.Context(), resolverPeer)).To(ConsistOf(step.address))
		}
	})
}

func TestEntriesInTheHostsFileExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, f := NewWithT(t), newFixture(t, answers(first))
		g.Expect(hostsfile.Write(f.o.HostsFile, map[string]netip.Addr{resolverPeer: second})).To(Succeed())
		f.run(t)
		g.Expect(f.hosts()).NotTo(ContainSubstring(resolverPeer), "the entry of an earlier manager")
		f.list(resolverPeer, first)
		time.Sleep(listedFor - time.Millisecond)
		g.Expect(f.hosts()).To(ContainSubstring(resolverPeer))
		time.Sleep(time.Second)
		g.Expect(f.hosts()).NotTo(ContainSubstring(resolverPeer))
	})
}

func TestAPinnedPeerIsListedAlthoughItIsUnreachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, f := NewWithT(t), newFixture(t, answers(first))
		f.run(t)
		f.list(resolverPeer, second)
		unpin, unpinAgain := f.PinPeers(), f.PinPeers()
		g.Expect(f.hosts()).To(ContainSubstring("127.0.0.2 "+resolverPeer), "the verified address")
		f.unlist(func(string, time.Time) bool { return true })
		unpin()
		g.Expect(f.hosts()).To(ContainSubstring("127.0.0.1 "+resolverPeer), "the remembered address")
		unpinAgain()
		g.Expect(f.hosts()).NotTo(ContainSubstring(resolverPeer))
	})
}

func TestOnlyAVerifiedAddressIsListed(t *testing.T) {
	g, f := NewWithT(t), newFixture(t, answers(second, first))
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	g.Expect(err).NotTo(HaveOccurred())
	defer listener.Close()
	_, port, err := net.SplitHostPort(listener.Addr().String())
	g.Expect(err).NotTo(HaveOccurred())
	var rejected error
	f.o.Handshake = func(_ context.Context, conn net.Conn, host string) (net.Conn, error) {
		g.Expect(host).To(Equal(resolverPeer))
		return conn, rejected
	}
	conn, err := f.DialTLS(t.Context(), "tcp", net.JoinHostPort(resolverPeer, port))
	g.Expect(err).NotTo(HaveOccurred())
	g.Expect(conn.Close()).To(Succeed())
	g.Expect(f.hosts()).To(ContainSubstring("\n127.0.0.1 " + resolverPeer + "\n"))

	rejected = errors.New("another instance's certificate")
	g.Expect(f.DialTLS(t.Context(), "tcp", net.JoinHostPort(resolverPeer, port))).Error().To(MatchError(rejected))
	g.Expect(f.hosts()).NotTo(ContainSubstring(resolverPeer))
}

// The server loses the first three copies of each query, and every socket that it has seen. The resolver's own attempts
// would not get an answer.
func TestALostQueryIsRepeatedOnNewSockets(t *testing.T) {
	g := NewWithT(t)
	server, err := (&net.ListenConfig{}).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	g.Expect(err).NotTo(HaveOccurred())
	defer server.Close()
	go func() {
		sockets := map[string]map[string]bool{}
		for buffer := make([]byte, 1500); ; {
			n, from, err := server.ReadFrom(buffer)
			if err != nil {
				return
			}
			query := string(buffer[:n])
			if sockets[query] == nil {
				sockets[query] = map[string]bool{}
			}
			if sockets[query][from.String()] = true; len(sockets[query]) > 3 {
				buffer[2], buffer[3] = 0x81, 0x83 // the query becomes a response: NXDOMAIN
				_, _ = server.WriteTo(buffer[:n], from)
			}
		}
	}()
	lookup := hedged(func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "udp", server.LocalAddr().String())
	})
	g.Expect(lookup(t.Context(), resolverPeer+".")).Error().To(HaveField("IsNotFound", true))
}

func TestANewManagerRemembersTheAddressesWithoutDNS(t *testing.T) {
	path := filepath.Join(t.TempDir(), AddressFile)
	NewWithT(t).Expect(os.WriteFile(path, []byte("{damaged"), 0o600)).To(Succeed())
	for _, dns := range []Lookup{answers(first), fails(errors.New("down")), fails(errors.New("still down"))} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t, dns)
			f.o.StateFile = path
			f.run(t)
			time.Sleep(refreshUnknown)
			NewWithT(t).Expect(f.Resolve(t.Context(), resolverPeer)).To(ConsistOf(first))
		})
	}
}
