package watch

import (
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

// problem is why there is no stream or no route. Among instances, or the addresses of one, the highest is reported.
type problem uint8

const (
	connecting problem = iota
	noCluster
	noPod
	noDNS
	unreachable
	refused
	dropped
	untrusted
	replicaCluster
	noPrimary
)

// diagnose returns why no instance serves, and which one that concerns.
func (v *view) diagnose() (problem, string) {
	var latest *peer
	worst, peers := &peer{}, v.sorted()
	for _, p := range peers {
		if p.connected && (latest == nil || p.state.Epoch.Compare(latest.state.Epoch) > 0) {
			latest = p
		}
		if p.problem > worst.problem {
			worst = p
		}
	}
	switch {
	case latest == nil && slices.ContainsFunc(peers, func(p *peer) bool { return p.problem == connecting }):
		return connecting, ""
	case latest == nil && worst.problem <= noPod:
		return v.search, ""
	case latest == nil:
		return worst.problem, worst.name
	case latest.state.ReplicaCluster:
		return replicaCluster, ""
	}
	if p := v.peers[latest.state.Primary]; p != nil && p.problem > noPod {
		return p.problem, p.name
	}
	return noPrimary, ""
}

// describe returns the cause and the remedy.
func (v *view) describe(p problem, instance string) string {
	cluster := "the Cluster " + v.namespace + "/" + v.cluster
	status := fmt.Sprintf("kubectl cnmsql status %s -n %s", v.cluster, v.namespace)
	port := fmt.Sprintf("port %d of %s", rolestream.Port, instance)
	switch p {
	case connecting:
		return "the proxy is still connecting to " + cluster + "; try again"
	case noCluster:
		return cluster + " was not found in DNS; check the proxy's --cluster and --namespace"
	case noPod:
		return cluster + " has no running instance; it may be hibernated or starting: run " + status
	case noDNS:
		return "DNS does not answer for " + cluster + "; check the DNS service and this Pod's egress NetworkPolicy"
	case unreachable:
		return port + " does not respond; the instance is down or hibernated, or a NetworkPolicy must allow the port: run " + status
	case refused:
		return port + " refuses connections; the instance is restarting or hibernated, or a NetworkPolicy rejects them: run " + status
	case dropped:
		return port + " closed the connection; the instance is restarting or has too many proxies: run " + status
	case untrusted:
		return fmt.Sprintf("the certificate of %s is not trusted or has expired; mount the current Secret %s-trust at --trust-dir", instance, v.cluster)
	case replicaCluster:
		return cluster + " is a replica cluster and takes no writes; promote it, or connect to its source"
	default:
		return cluster + " has no writable primary; run " + status
	}
}
