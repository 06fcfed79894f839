package framework

import "context"

// inPod defines nftables, which runs nft in the network namespace of the container's Pod.
const inPod = findTasks + `[ -n "$tasks" ] || { echo "no such container runs" >&2; exit 1; }
nftables() { nsenter -t "${tasks##* }" -n nft "$1"; }
`

// Isolate partitions a container's Pod from other Pods and from the API server, until Reconnect or the Pod's deletion.
// Its own node still reaches it: the kubelet's probes work, and so does a client that connects from there.
func (l Lab) Isolate(ctx context.Context, c Container) error {
	_, err := l.script(ctx, c, inPod+`node=$(nsenter -t "${tasks##* }" -n ip route show default | awk '{print $3}')
nftables "add table ip isolated
add chain ip isolated in { type filter hook input priority -300; }
add chain ip isolated out { type filter hook output priority -300; }
add rule ip isolated in iifname eth0 ip saddr != $node drop
add rule ip isolated out oifname eth0 ip daddr != $node drop"`)
	return err
}

// Reconnect undoes Isolate, also if the Pod is not isolated. The container must be running.
func (l Lab) Reconnect(ctx context.Context, c Container) error {
	_, err := l.script(ctx, c, inPod+`nftables "add table ip isolated; delete table ip isolated"`)
	return err
}
