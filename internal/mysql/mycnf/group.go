package mycnf

import (
	"errors"
	"fmt"
	"strconv"
)

// Group configures Group Replication. The member's own address is Input.ReportHost and Input.Port; the name must
// resolve to one of the server's own addresses.
type Group struct {
	// Name is the group's UUID.
	Name string
	// Consistency and ExitStateAction are values of the options of these names.
	Consistency, ExitStateAction string
	AutoRejoinTries              int32
	// TLS is the client certificate of the replication account, and the CA of the other members' server certificates.
	TLS TLS
}

// groupDefaults may be overridden by users.
var groupDefaults = []setting{
	// A member is expelled as soon as it is suspected, which is after five seconds of silence.
	{"group_replication_member_expel_timeout", "0"},
	// By default a minority waits forever, and so do its clients' commits.
	{"group_replication_unreachable_majority_timeout", "10"},
	// The default is a minute.
	{"group_replication_recovery_reconnect_interval", "1"},
	// This is the minimum. The default, 1G, would fill up in a container that has no memory to spare for it.
	{"group_replication_message_cache_size", "128M"},
	// The group refuses writes to a table without a primary key. This refuses the table instead.
	{"sql_require_primary_key", "ON"},
}

func (in Input) validateGroup() error {
	g := in.Group
	var errs []error
	if !in.Server.GroupReplication {
		errs = append(errs, fmt.Errorf("%s %s cannot run Group Replication: use MySQL 8.0.29 or later", in.Server.Dialect().Name, in.Server.Version))
	}
	if in.binlogFormat() != "ROW" {
		errs = append(errs, errors.New("a replication group needs the binary log format ROW"))
	}
	for _, s := range []setting{{"name", g.Name}, {"consistency", g.Consistency}, {"exit state action", g.ExitStateAction}} {
		if s.value == "" || badText(s.value) {
			errs = append(errs, fmt.Errorf("the group's %s %.80q is empty or has control characters", s.key, s.value))
		}
	}
	if !isPath(g.TLS.CA) || !isPath(g.TLS.Cert) || !isPath(g.TLS.Key) {
		errs = append(errs, fmt.Errorf("the group needs the absolute paths of CA, certificate and key, got %+v", g.TLS))
	}
	return errors.Join(errs...)
}

func (in Input) groupSection() section {
	g := in.Group
	return section{"Group Replication. The instance manager sets the seeds and starts it.", []setting{
		{"plugin_load_add", "group_replication.so"},
		{"group_replication_start_on_boot", "OFF"},
		{"group_replication_bootstrap_group", "OFF"},
		{"group_replication_single_primary_mode", "ON"},
		{"group_replication_group_name", g.Name},
		{"group_replication_communication_stack", "MYSQL"},
		{"group_replication_local_address", in.ReportHost + ":" + strconv.Itoa(int(in.Port))},
		{"group_replication_ssl_mode", "VERIFY_IDENTITY"},
		{"group_replication_recovery_use_ssl", "ON"},
		{"group_replication_recovery_ssl_verify_server_cert", "ON"},
		{"group_replication_recovery_ssl_ca", g.TLS.CA},
		{"group_replication_recovery_ssl_cert", g.TLS.Cert},
		{"group_replication_recovery_ssl_key", g.TLS.Key},
		{"group_replication_clone_threshold", "9223372036854775807"},
		{"group_replication_consistency", g.Consistency},
		{"group_replication_exit_state_action", g.ExitStateAction},
		{"group_replication_autorejoin_tries", strconv.Itoa(int(g.AutoRejoinTries))},
		{"sync_binlog", "1"},
		{"innodb_flush_log_at_trx_commit", "1"},
	}}
}
