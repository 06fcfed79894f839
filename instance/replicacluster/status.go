package replicacluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

// status is the source channel's row of the replica status.
type status struct {
	role.Channel
	receiver, applier fault
	// relayFile and relayOffset are the applier's position.
	relayFile   string
	relayOffset uint64
}

// fault is the last error of a replication thread. Its number is 0 if there is none.
type fault struct {
	errno uint16
	text  string
}

// status returns nil if the server has no source channel.
func (c *Connection) status(ctx context.Context) (*status, error) {
	rows, err := mysql.NamedRows(ctx, c.o.Server, c.sql.status())
	if err != nil {
		return nil, fmt.Errorf("reading the source channel: %w", err)
	}
	n := slices.IndexFunc(rows, func(row map[string]string) bool { return row[c.sql.d.Replication.Columns.Channel] == ChannelName })
	if n < 0 {
		return nil, nil //nolint:nilnil // there is no channel
	}
	s, err := c.sql.parse(rows[n])
	if err != nil {
		return nil, fmt.Errorf("reading the source channel: %w", err)
	}
	if query := c.sql.workerError(); query != "" && s.applier.errno != 0 {
		// The coordinator's message only refers to this one.
		if rows, err := mysql.NamedRows(ctx, c.o.Server, query); err == nil && len(rows) > 0 {
			s.applier.text = cmp.Or(rows[0]["message"], s.applier.text)
		}
	}
	return s, nil
}

func (s statements) parse(row map[string]string) (*status, error) {
	var errs error
	number := func(column string, bits int) uint64 {
		n, err := strconv.ParseUint(cmp.Or(row[column], "0"), 10, bits)
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("%s: %w", column, err))
		}
		return n
	}
	seconds := func(column string) time.Duration { return time.Duration(number(column, 32)) * time.Second } // #nosec G115 -- 32 bits
	faultOf := func(errno, text string) fault { return fault{uint16(number(errno, 16)), row[text]} }        // #nosec G115 -- 16 bits
	columns := s.d.Replication.Columns
	received, err := s.d.ParseGTIDs(row[s.receivedColumn()])
	out := &status{
		Channel: role.Channel{
			Receiving: row[columns.IORunning] != "No", Connected: row[columns.IORunning] == "Yes", Applying: row[columns.SQLRunning] != "No",
			Received: received.WithoutSource(flavor.HeartbeatSource), Delay: seconds(columns.Delay),
		},
		receiver: faultOf(columns.IOErrno, columns.IOError), applier: faultOf(columns.SQLErrno, columns.SQLError),
		relayFile: row["Relay_Log_File"], relayOffset: number("Relay_Log_Pos", 64),
	}
	if id := row[columns.SourceUUID]; id != "0" {
		out.SourceUUID = id
	}
	_, out.Delayed = row["SQL_Remaining_Delay"]
	if behind, err := strconv.ParseUint(row[columns.SecondsBehind], 10, 31); err == nil {
		out.Lag = new(time.Duration(behind) * time.Second) // #nosec G115 -- 31 bits
	}
	return out, errors.Join(errs, err)
}

// The receiver's error numbers, by cause.
var (
	// The last two are MySQL's errors for an authentication plugin that fails or is missing.
	loginErrors = []uint16{
		errno.AccessDenied, errno.HostNotAllowed, errno.PluginNotLoaded, errno.AccessDeniedNoPassword,
		errno.PasswordExpired, errno.AccountLocked, errno.AccountLockedMariaDB, errno.AuthPluginMissing,
		errno.AuthPluginFailed,
	}
	// The source refuses the binary log, or the registration as a replica.
	privilegeErrors = []uint16{errno.PrivilegeNeeded, errno.SourceCommand, errno.ReceiverCommand}
	tlsErrors       = []uint16{errno.TLSConnect, errno.InsecureTransport}
	// Too many connections, a shutdown, network errors, a killed connection, and offline_mode.
	networkErrors = []uint16{
		errno.TooManyConnections, errno.ServerShutdown, errno.NetRead, errno.NetReadTimeout, errno.NetWrite,
		errno.NetWriteTimeout, errno.UserConnections, errno.ConnectionKilled, errno.SocketConnect, errno.HostConnect,
		errno.UnknownHost, errno.ServerGone, errno.ServerLost, errno.OfflineMode,
	}
	// The source cannot send the requested binary log. Only the message has the cause.
	readingErrors = []uint16{errno.SourceReading, errno.ReceiverReading}
)

// problemOf classifies the channel's errors, and adds the remedy. It returns nil if there are none.
func (s statements) problemOf(st *status) *protocol.SourceProblem {
	if f := st.applier; f.errno != 0 {
		return problem(api.ReasonSourceReplicationFailed, "The applier stopped with error %d: %s. It is retried, or skipped if it changes only accounts or a provider's tables. "+
			"If the data differs from the source's, recreate the Cluster with new PVCs to seed it again.", f.errno, redact.Passwords(f.text))
	}
	f := st.receiver
	if f.errno == 0 || st.Connected {
		return nil
	}
	forked, purged := []string{"more GTIDs than the"}, []string{"purged"}
	if p := s.d.Facts.Positions; p != nil {
		forked, purged = p.Forked, p.Purged
	}
	says := func(phrase string) bool { return strings.Contains(f.text, phrase) }
	describe := func(reason protocol.SourceReason, what, remedy string) *protocol.SourceProblem {
		return problem(reason, "%s (error %d: %s). %s", what, f.errno, f.text, remedy)
	}
	switch reading := slices.Contains(readingErrors, f.errno); {
	case reading && slices.ContainsFunc(purged, says):
		return describe(api.ReasonSourcePurged, "The source has purged binary logs that this Cluster needs",
			"Raise its binary log retention, and recreate the Cluster with new PVCs to seed it again.")
	case reading && slices.ContainsFunc(forked, says):
		return describe(api.ReasonSourceDiverged, "The source lacks transactions that this Cluster has",
			"They may exist only here: take a backup and recreate the Cluster with new PVCs, or keep them with kubectl cnmsql replica promote --force.")
	case slices.Contains(loginErrors, f.errno):
		return describe(api.ReasonSourceAccessDenied, "The source rejects the replication login", "Check connectionParameters.user and the password's Secret.")
	case slices.Contains(privilegeErrors, f.errno):
		return describe(api.ReasonSourcePrivileges, "The source refuses to send its binary log", "Grant REPLICATION SLAVE ON *.* to the user on the source.")
	case slices.Contains(tlsErrors, f.errno):
		return describe(api.ReasonSourceTLS, "TLS with the source failed", "Check connectionParameters.sslMode, sslRootCert and the names in the source's certificate. "+
			"sslMode REQUIRED needs no CA, but lets another host impersonate the source.")
	case slices.Contains(networkErrors, f.errno):
		return describe(api.ReasonSourceUnreachable, "The receiver cannot connect to the source", "It reconnects once the source responds.")
	}
	return describe(api.ReasonSourceReplicationFailed, "The receiver stopped", "It is retried; kubectl cnmsql replica check lists the source's problems.")
}

func problem(reason protocol.SourceReason, format string, args ...any) *protocol.SourceProblem {
	return &protocol.SourceProblem{Reason: reason, Message: fmt.Sprintf(format, args...)}
}
