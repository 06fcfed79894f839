package source

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/text/shortlist"
)

const nativePassword = "mysql_native_password"

var roleVariables = []string{"mandatory_roles", "activate_all_roles_on_login"}

// AccountOptions are the Cluster's settings that decide which accounts it can have.
type AccountOptions struct {
	NativePassword, PartialRevokes, MandatoryRoles, ActivateAllRoles bool
	// NetworkRoot is spec.enableSuperuserAccess.
	NetworkRoot bool
}

func accountOptionsOf(c *api.Cluster) AccountOptions {
	parameters, files := c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles
	return AccountOptions{
		NativePassword: mycnf.EnablesPlugin(parameters, files, nativePassword), PartialRevokes: mycnf.Enabled(parameters, files, "partial_revokes"),
		MandatoryRoles: mycnf.Sets(parameters, files, "mandatory_roles"), ActivateAllRoles: mycnf.Enabled(parameters, files, "activate_all_roles_on_login"),
		NetworkRoot: c.Spec.EnableSuperuserAccess,
	}
}

// hostedProblems names the accounts that would not work as on the source, and what is left out.
func hostedProblems(f facts, want Requirements) problems {
	list := slices.Concat(earlyPurge(f, want), missingPlugins(f, want), f.hosted.roleProblems(want.Accounts),
		warnOf(f.hosted.names(hosted.User, func(l login) bool { return strings.HasPrefix(l.Host, "cloudsqlproxy~") }),
			"These accounts can log in only through the Cloud SQL Auth Proxy: %s. Give them another host with RENAME USER."))
	if want.Seed != api.SeedDump {
		return list
	}
	return slices.Concat(f.hosted.partialRevokes(want.Accounts), list, leftOut(f, want))
}

// warnOf returns a warning with a list of names as its first argument, or nil if there are none.
func warnOf(names []string, format string, args ...any) problems {
	if len(names) == 0 {
		return nil
	}
	return warn(api.ReasonSourceSettings, format, append([]any{shortlist.First(maxTables, names)}, args...)...)
}

func (f hostedFacts) names(owner hosted.Owner, match func(login) bool) (names []string) {
	for _, l := range f.logins {
		if f.provider.Owner(l.Account) == owner && match(l) {
			names = append(names, l.String())
		}
	}
	return names
}

func (l login) adminRole() bool { return l.locked && hosted.AdminRole(l.User) }

// earlyPurge covers the providers that by default delete a binary log as soon as they no longer need it.
func earlyPurge(f facts, want Requirements) problems {
	if want.Import {
		return nil
	}
	const purges = "%s deletes binary logs within minutes, and they must outlast the copy and every interruption of replication. "
	for _, text := range f.hosted.retentionHours {
		if hours, _ := strconv.Atoi(text); hours == 0 {
			return warn(api.ReasonSourcePurged, purges+"Run there: CALL mysql.rds_set_configuration('binlog retention hours', 168);", hosted.Amazon)
		}
	}
	if f.hosted.provider == hosted.Azure && f.variables["binlog_expire_logs_seconds"] == "0" {
		return warn(api.ReasonSourcePurged, purges+"Set its server parameter binlog_expire_logs_seconds to 604800.", hosted.Azure)
	}
	return nil
}

func missingPlugins(f facts, want Requirements) (list problems) {
	version := want.Server.Version
	known := version != flavor.Version{}
	builtin, replacement := []string{"", flavor.AuthPlugin, "sha256_password"}, "WITH "+flavor.AuthPlugin+" BY"
	switch {
	case f.dialect.IsMariaDB():
		builtin, replacement = []string{"", nativePassword, "mysql_old_password", "unix_socket"}, "BY"
	case known && !version.AtLeast(8, 4, 0), want.Accounts.NativePassword && !version.AtLeast(9, 0, 0):
		builtin = append(builtin, nativePassword)
	}
	users := map[string][]string{}
	for _, l := range f.hosted.logins {
		for _, plugin := range l.plugins {
			if !l.locked && f.hosted.provider.Owner(l.Account) == hosted.User && !slices.Contains(builtin, plugin) {
				users[plugin] = append(users[plugin], l.String())
			}
		}
	}
	for _, plugin := range slices.Sorted(maps.Keys(users)) {
		server, alternative := "the Cluster's server does not have by default", ""
		if plugin == nativePassword && version.AtLeast(9, 0, 0) {
			server = "MySQL 9 does not have"
		} else if plugin == nativePassword {
			server, alternative = "MySQL 8.4 disables and MySQL 9 does not have", ` On 8.4, you can instead set loose_mysql_native_password: "ON" in spec.mysql.parameters.`
		}
		list = append(list, warnOf(users[plugin], "These accounts will not be able to log in: %s. They use the plugin %s, which %s. "+
			"For each, run on the source, or on the Cluster after %s: ALTER USER %s IDENTIFIED %s 'PASSWORD';%s",
			plugin, server, want.milestone(), users[plugin][0], replacement, alternative)...)
	}
	return list
}

func (f hostedFacts) roleProblems(own AccountOptions) (list problems) {
	for n, set := range []bool{own.MandatoryRoles, own.ActivateAllRoles} {
		if name := roleVariables[n]; f.roleSettings.on(name) && !set {
			list = append(list, warn(api.ReasonSourceSettings, "The source sets %s, and the Cluster does not. Only a dump makes up for that, "+
				"and only for the accounts and grants that exist then. Set %s: %q in spec.mysql.parameters.", name, name, f.roleSettings[name])...)
		}
	}
	return list
}

func (f hostedFacts) partialRevokes(own AccountOptions) problems {
	const remedy = `Set partial_revokes: "ON" in spec.mysql.parameters.`
	if own.PartialRevokes {
		return nil
	}
	if names := f.names(hosted.User, func(l login) bool { return l.restricted && !l.adminRole() }); len(names) > 0 {
		return one(api.ReasonSourceSettings, "These accounts have partial revokes, and cannot be copied: %s. "+remedy, shortlist.First(maxTables, names))
	}
	return warnOf(f.names(hosted.User, func(l login) bool { return l.restricted }),
		"The role %s has partial revokes, so it gets those privileges only on the databases that exist during the dump. "+remedy)
}

func leftOut(f facts, want Requirements) problems {
	h, all := f.hosted, func(login) bool { return true }
	reserved := func(l login) bool {
		namedByNetworkRoot := want.Import && l.User == "root"
		return !l.locked && !managed(f.variables) && !namedByNetworkRoot
	}
	return slices.Concat(
		warnOf(h.names(hosted.Cluster, reserved),
			"The Cluster reserves these names, and does not copy their passwords or privileges: %s. If an application uses one, create a new account for it."),
		warnOf(h.names(hosted.Service, all), "These accounts are not copied: %s. They belong to %s.", h.provider),
		warnOf(h.names(hosted.Installation, all), "These accounts are not copied: %s. They belong to the source's installation."),
		warnOf(h.names(hosted.User, login.adminRole), "The role %s is copied without %s, and without the provider's own privileges.", strings.Join(hosted.Withheld(), ", ")),
		warnOf(h.added, "These tables and programs in the schema mysql are not migrated: %s. If one is yours, move it to another database."),
	)
}
