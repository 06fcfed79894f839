package host

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// FilterBridges loads the kernel module br_netfilter unless it is loaded or built in. Without it, a reply between two
// Pods of one node bypasses NAT, so Services do not work. Stock Debian does not load it. It stays loaded after the lab.
func FilterBridges(ctx context.Context) error {
	if _, err := os.Stat("/proc/sys/net/bridge"); err == nil {
		return nil
	}
	modprobe, err := exec.LookPath("modprobe")
	if err != nil {
		modprobe = "/sbin/modprobe"
	}
	if out, err := exec.CommandContext(ctx, modprobe, "br_netfilter").CombinedOutput(); err != nil {
		return fmt.Errorf("load the kernel module br_netfilter, which Services need: %w: %s", err, out)
	}
	return nil
}
