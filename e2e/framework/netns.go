package framework

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// controlPlaneIP is the address of the lab's control plane. It exists only inside the lab.
const controlPlaneIP = "172.30.0.1"

// dialInNamespace connects to an IP address and port from the network namespace at path.
func dialInNamespace(ctx context.Context, path, address string) (net.Conn, error) {
	return inNamespace(path, func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp4", address) })
}

// Network is the path of the network namespace of the lab's control plane. Its connections bypass the relay of
// Environment.Dial, which costs CPU time.
type Network string

// Network returns the network of the running lab.
func (l Lab) Network() (Network, error) {
	text, err := os.ReadFile(filepath.Join(l.Dir(), "root.pid"))
	if err != nil {
		return "", fmt.Errorf("finding the lab's network: %w", err)
	}
	pid, _, _ := strings.Cut(string(text), " ")
	return Network("/proc/" + pid + "/ns/net"), nil
}

// Dial connects to an IP address and port in the lab.
func (n Network) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return dialInNamespace(ctx, string(n), address)
}

// Listen opens a free port that Pods can reach.
func (n Network) Listen(ctx context.Context) (net.Listener, error) {
	return inNamespace(string(n), func() (net.Listener, error) { return new(net.ListenConfig).Listen(ctx, "tcp4", controlPlaneIP+":0") })
}

// At returns a copy that connects to one IP address in the lab, whatever the host.
func (d *Database) At(n Network, ip string) *Database {
	copied := *d
	copied.dial, copied.Resolve = n.Dial, func(string) string { return ip }
	return &copied
}
