package config

import (
	"fmt"
	"strings"
)

// Side is what a node can be partitioned from while its link stays up.
type Side string

// The sides. FromAPI blocks only the requests of the node and its Pods to the API server; the API server's requests to
// the node (logs, exec, webhooks) still arrive. FromPeers blocks all other nodes and their Pods; the control plane
// stays reachable.
const (
	FromAPI   Side = "api"
	FromPeers Side = "peers"
)

// CutTable is the nftables table that holds a node's partition rules.
const CutTable = "inet lab_cut"

// CutRules returns the nftables commands that drop a node's traffic to and from a side. They match packets as they are
// on the link, outside any address translation, so established connections stall like new ones.
func CutRules(from Side) (string, error) {
	var in, out string
	switch from {
	case FromAPI:
		in = "ip saddr " + ControlPlaneIP + " tcp sport 6443"
		out = "ip daddr " + ControlPlaneIP + " tcp dport 6443"
	case FromPeers:
		all := "{ " + PodCIDR + ", " + hostNet + ".0/24 }"
		in = "ip saddr " + all + " ip saddr != " + ControlPlaneIP
		out = "ip daddr " + all + " ip daddr != " + ControlPlaneIP
	default:
		return "", fmt.Errorf("a node can be partitioned from %s or %s, not from %q", FromAPI, FromPeers, from)
	}
	return strings.Join([]string{
		"add table " + CutTable,
		"add chain " + CutTable + " in { type filter hook prerouting priority -400; }",
		"add chain " + CutTable + " out { type filter hook postrouting priority 400; }",
		"add rule " + CutTable + " in iifname eth0 " + in + " drop",
		"add rule " + CutTable + " out oifname eth0 " + out + " drop",
	}, "; "), nil
}

// HealRules returns the commands that remove all partitions of a node. They also succeed if there are none.
func HealRules() string { return "add table " + CutTable + "; delete table " + CutTable }
