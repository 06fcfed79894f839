package cancelguard

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol/pace"
)

// undeliveredReadings is how many readings in a row must show a retransmission timeout. Congestion causes one too, but
// the retransmission then arrives. On a local network, the first timeout comes after about 400 ms.
const undeliveredReadings = 3

// contact returns what is known of the replicas in this stall. A replica that answers the probe may still receive nothing.
func (g *Guard) contact(ctx context.Context) role.ReplicaContact {
	if g.probe == nil || !g.streamsRetransmit(ctx) {
		g.undelivered = 0
	} else if g.undelivered++; g.undelivered >= undeliveredReadings {
		return role.Undelivered
	}
	return g.probe.found()
}

// streamsRetransmit reports whether each replication stream is known to be in a TCP retransmission timeout. The
// replica's kernel acknowledges packets even if its server gets no CPU, and a full receive window is no such timeout.
func (g *Guard) streamsRetransmit(ctx context.Context) bool {
	ctx, stop := context.WithTimeout(ctx, pace.ReadTimeout)
	defer stop()
	ports, err := g.server.streamPorts(ctx)
	var table string
	if err == nil {
		table, err = g.server.sockets()
	}
	if err != nil {
		g.o.Log.V(1).Info("cannot check the replication streams", "error", err.Error())
		return false
	}
	return allRetransmit(table, ports)
}

// readSockets returns the kernel's tables of the Pod's TCP sockets.
func readSockets() (string, error) {
	v4, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return "", err
	}
	v6, err := os.ReadFile("/proc/net/tcp6")
	if errors.Is(err, fs.ErrNotExist) { // IPv6 is disabled
		err = nil
	}
	return string(v4) + string(v6), err
}

// allRetransmit reports whether there is a connection to each remote port, and all of them have unrecovered
// retransmission timeouts. It ignores addresses, because the server may show a host name instead.
func allRetransmit(table string, ports []uint16) bool {
	const remote, state, timeouts, established = 2, 3, 6, "01"
	retransmits := map[uint16]bool{}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) <= timeouts || fields[state] != established {
			continue
		}
		_, hex, _ := strings.Cut(fields[remote], ":")
		if port, err := strconv.ParseUint(hex, 16, 16); err == nil {
			count, err := strconv.ParseUint(fields[timeouts], 16, 32)
			others, seen := retransmits[uint16(port)]
			retransmits[uint16(port)] = err == nil && count > 0 && (others || !seen)
		}
	}
	for _, port := range ports {
		if !retransmits[port] {
			return false
		}
	}
	return len(ports) > 0
}
