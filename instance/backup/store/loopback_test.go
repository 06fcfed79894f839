package store

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"testing"
)

func isLoopback(address string) bool {
	a, err := netip.ParseAddrPort(address)
	return err == nil && a.Addr().IsLoopback()
}

// TestMain refuses every connection that is not to a loopback address, before its name is resolved, and then fails the
// run. No test can reach a provider or a metadata service, whatever a library's default is.
func TestMain(m *testing.M) {
	var refused atomic.Pointer[string]
	next := dial
	dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if !isLoopback(address) {
			refused.Store(&address)
			return nil, fmt.Errorf("%s is not on loopback", address)
		}
		return next(ctx, network, address)
	}
	code := m.Run()
	if address := refused.Load(); address != nil {
		fmt.Printf("FAIL: a test tried to connect to %s, which is not on loopback\n", *address)
		code = 1
	}
	os.Exit(code)
}

func TestOnlyALoopbackAddressPassesTheGuard(t *testing.T) {
	for address, want := range map[string]bool{"127.0.0.1:1": true, "[::1]:1": true, "192.0.2.1:80": false, "store.example:443": false} {
		if isLoopback(address) != want {
			t.Errorf("%s: want %v", address, want)
		}
	}
}
