package framework

import (
	"context"
	"strings"
)

// Drop discards the packets to a container's Pod that match an nftables expression, until Reconnect.
func (l Lab) Drop(ctx context.Context, c Container, match string) error {
	_, err := l.script(ctx, c, inPod+`nftables "add table ip isolated
add chain ip isolated matching { type filter hook input priority 0; }
add rule ip isolated matching iifname eth0 $4 counter drop"`, match)
	return err
}

// Dropped reports whether Drop has discarded a packet.
func (l Lab) Dropped(ctx context.Context, c Container) (bool, error) {
	rule, err := l.script(ctx, c, inPod+`nftables "list chain ip isolated matching"`)
	return err == nil && !strings.Contains(rule, "counter packets 0 "), err
}
