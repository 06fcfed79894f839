package mysql

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// AckCounters are the status variables of the semi-sync source. They are zero without the plugin.
type AckCounters struct {
	// Active is false while commits do not wait for acknowledgements.
	Active bool
	// Waiting counts the sessions that wait for an acknowledgement, and Replicas the connected semi-sync replicas.
	Waiting, Replicas uint64
	// Acknowledged and Unacknowledged count the commits that have finished with and without one. The server reads
	// Unacknowledged first.
	Acknowledged, Unacknowledged uint64
}

// ReadAckCounters is cheaper than Server.Read, and may be called ten times a second.
func ReadAckCounters(ctx context.Context, s *Server) (AckCounters, error) {
	server, err := s.detect(ctx)
	if err != nil {
		return AckCounters{}, err
	}
	status, err := readPairs(ctx, s.reader, s.d.Facts.SemiSyncStatus)
	if err != nil {
		return AckCounters{}, fmt.Errorf("reading the acknowledgements: %w", err)
	}
	count := func(name string) uint64 {
		text, known := status[name]
		if !known {
			return 0
		}
		value, invalid := strconv.ParseUint(text, 10, 64)
		if invalid != nil {
			err = errors.Join(err, fmt.Errorf("reading the acknowledgements: %s: %w", name, invalid))
		}
		return value
	}
	n := server.SemiSync
	c := AckCounters{
		Active: status[n.StatusSource] == "ON", Waiting: count(n.StatusWaiting), Replicas: count(n.StatusClients),
		Acknowledged: count(n.StatusYes), Unacknowledged: count(n.StatusNo),
	}
	if err != nil {
		return AckCounters{}, err
	}
	return c, nil
}

// StreamPorts returns the remote port of each TCP connection that reads the binary log.
func StreamPorts(ctx context.Context, s *Server) ([]uint16, error) {
	results, err := sqlconn.NamedResults(ctx, s.reader, s.d.Sessions.List)
	if err != nil {
		return nil, fmt.Errorf("listing the replication streams: %w", err)
	}
	var ports []uint16
	for _, session := range results[0] {
		host := session["Host"]
		colon := strings.LastIndex(host, ":")
		if colon < 0 || !strings.HasPrefix(session["Command"], "Binlog Dump") {
			continue
		}
		port, err := strconv.ParseUint(host[colon+1:], 10, 16)
		if err != nil {
			return nil, fmt.Errorf("reading the port of a replication stream: %w", err)
		}
		ports = append(ports, uint16(port))
	}
	return ports, nil
}
