// Package hosted decides which accounts, tables and statements of a source are not its user's data. The check, the dump,
// the source channel and the comparison share these rules.
//
// The package is pure.
package hosted

import (
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Account is a row of mysql.user. A MariaDB role has no host.
type Account struct{ User, Host string }

func (a Account) String() string { return flavor.Identifier(a.User) + "@" + flavor.Identifier(a.Host) }

func (a Account) local() bool {
	return slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, a.Host)
}

// Provider is a hosted service or another operator. It is empty for any other server.
type Provider string

// The providers. Amazon is both RDS and Aurora.
const (
	Amazon   Provider = "Amazon RDS"
	CloudSQL Provider = "Cloud SQL"
	Azure    Provider = "Azure"
	Alibaba  Provider = "ApsaraDB"
	Oracle   Provider = "HeatWave"
	Bitpoke  Provider = "bitpoke's mysql-operator"
)

type service struct {
	provider Provider
	// agents log in from the server's own host, where a customer cannot; only Bitpoke's is remote. Such an account
	// identifies the service.
	agents []string
	// others are the service's only on a server that has an agent.
	others []string
}

var services = []service{
	{Amazon, []string{"rdsadmin"}, []string{"rdsrepladmin", "rdsrepladmin_priv_checks_user", "rdsproxyadmin", "rdswriteforwarduser"}},
	{
		CloudSQL,
		[]string{"cloudsqlimport", "cloudsqlexport", "cloudsqloneshot", "cloudsqlapplier", "cloudsqlobservabilityadmin"},
		[]string{"cloudsqlreplica", "cloudsqlreadonly", "cloudsqlreplicaindex"},
	},
	{Azure, []string{"azure_superuser"}, nil},
	{Alibaba, []string{"aliyun_root"}, nil},
	{Oracle, []string{"ociadmin", "oracle-cloud-agent"}, []string{"ocirpl"}},
	{Bitpoke, []string{"sys_operator"}, []string{"sys_replication", "sys_exporter", "sys_heartbeat", "orchestrator"}},
}

// Detect returns the provider of the server that has these accounts.
func Detect(accounts []Account) Provider {
	for _, s := range services {
		agent := func(a Account) bool { return (a.local() || s.provider == Bitpoke) && slices.Contains(s.agents, a.User) }
		if slices.ContainsFunc(accounts, agent) {
			return s.provider
		}
	}
	return ""
}

// HidesHost reports whether the provider's customers cannot log in from the server's own host.
func (p Provider) HidesHost() bool { return p != "" && p != Bitpoke }

// Owner is whom an account belongs to. A dump copies only those of the User.
type Owner int

// The owners.
const (
	// User also has the provider's roles, because the user's accounts depend on them.
	User Owner = iota
	// Server accounts are those that a server creates by itself.
	Server
	// Cluster accounts have a name that a Cluster reserves: root, and the internal accounts.
	Cluster
	// Service accounts are those with which a provider runs the server.
	Service
	// Installation accounts are the anonymous one, and the local ones of a distribution's packages or image.
	Installation
)

// Owner returns the owner of an account on a server of this provider.
func (p Provider) Owner(a Account) Owner {
	runs := func(s service) bool {
		return s.provider == p && (slices.Contains(s.agents, a.User) || slices.Contains(s.others, a.User))
	}
	switch {
	case a.local() && (a.User == "root" || ServerUser(a.User)):
		return Server
	// A new Cluster has no monitor account, and a source Cluster's statements name it.
	case a.User == "root", strings.HasPrefix(a.User, "cnmsql_") && a.User != api.AccountMonitor:
		return Cluster
	case slices.ContainsFunc(services, runs):
		return Service
	case a.User == "", a.local() && slices.Contains([]string{"mysql", "debian-sys-maint", "healthcheck"}, a.User):
		return Installation
	}
	return User
}

// ServerUser reports whether a name is that of a locked account which a server creates for its own use.
func ServerUser(name string) bool {
	return slices.Contains([]string{"mysql.sys", "mysql.session", "mysql.infoschema", "mariadb.sys", "percona.telemetry"}, name)
}

// AdminRole reports whether a role is one through which a provider gives its customers their privileges. The caller
// checks that the account cannot log in.
func AdminRole(name string) bool { return name == "rds_superuser_role" || name == "cloudsqlsuperuser" }

// Withheld returns the privileges that a dump does not give to an AdminRole: they bypass read_only and offline_mode, or
// turn them off.
func Withheld() []string { return []string{"SUPER", "CONNECTION_ADMIN", "SYSTEM_VARIABLES_ADMIN"} }
